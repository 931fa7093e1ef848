// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/launcher/command_groups.hpp"
#include "apps/launcher/command_pauses.hpp"
#include "apps/launcher/launcher_channel.hpp"
#include "apps/launcher/launcher_command.hpp"
#include "apps/launcher/log_pump.hpp"
#include "apps/launcher/oom_rank.hpp"
#include "apps/launcher/process_owners.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <set>

namespace coppice {

/// All commands of a launcher: carries out the node's requests, and tells it
/// what happens. Never blocks. A command that only runs costs nothing in a
/// turn.
class command_table {
public:
  /// @param node Gets the events.
  /// @param estate What an earlier program has left, if any, and the limit of
  ///               open files.
  /// @param is_stopping Tells whether the whole node is being stopped.
  command_table(launcher_channel& node, const proto::LauncherEstate& estate,
                std::function<bool()> is_stopping);

  // -- modifiers --------------------------------------------------------------

  void handle(const proto::LaunchRequest& x);

  /// Reads the pipes that are ready.
  void read_pipes();

  /// Reaps the children that have ended.
  void reap();

  /// Does what is due.
  /// @returns When to call it again, unless something happens before.
  launch_time attend();

  /// Kills the commands that do not outlive the node, which is gone.
  void lose_node();

  /// Saves all commands for the next program.
  void bequeath(proto::LauncherEstate& out);

  /// Undoes `bequeath`, because there is no next program.
  void keep_estate();

  // -- properties -------------------------------------------------------------

  /// Returns a descriptor that is readable when `read_pipes` is due.
  int pipes() const {
    return pipes_.get();
  }

  size_t count_kept() const;

  size_t size() const {
    return commands_.size();
  }

private:
  launcher_command* find(uint64_t id);

  void add(launcher_command x);

  void start(const proto::StartCommand& x);

  void stop(const proto::StopCommand& x);

  void renew(const proto::RenewCommand& x);

  void note(const proto::NoteMemory& x);

  void pause(const proto::PauseCommand& x);

  void send_signal(const proto::SignalCommand& x);

  void list();

  void adopt(uint64_t id);

  void forget(uint64_t id);

  /// Makes the next `attend` look at the processes of *x*.
  void check_soon(launcher_command& x);

  void watch_pipe(int operation, const unique_fd& pipe, uint64_t id);

  void close_pipe(unique_fd& pipe);

  void check_exec(launcher_command& x);

  /// Attends to one command, and may erase it.
  launch_time attend(launcher_command& x, launch_time now);

  void finish(launcher_command& x);

  void send_start(const launcher_command& x);

  void send_news(const launcher_command& x, proto::CommandNews news);

  void send_end(const launcher_command& x);

  // -- member variables -------------------------------------------------------

  launcher_channel& node_;

  std::function<bool()> is_stopping_;

  /// Limit of open files for commands without one of their own.
  rlim_t open_files_;

  /// An epoll instance.
  unique_fd pipes_;

  std::map<uint64_t, launcher_command> commands_;

  /// Commands that have something to wait for: a check, or their next news.
  std::set<uint64_t> timed_;

  command_groups groups_;

  process_owners owners_{groups_};

  command_pauses pauses_;

  log_pump logs_;

  oom_rank rank_;

  /// Commands whose exec has neither succeeded nor failed yet.
  std::set<uint64_t> before_exec_;

  /// Whether `owners_` was refreshed in this `attend`.
  bool knows_orphans_ = false;

  uint64_t last_id_;
};

} // namespace coppice
