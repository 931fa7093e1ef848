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

/// All commands of a launcher. Executes the node's requests, and sends it
/// events. Never blocks. A command that is simply running costs nothing per
/// iteration of the event loop.
class command_table {
public:
  /// @param node The connection to the node, which receives the events.
  /// @param estate The state inherited from before the launcher's exec, if any,
  ///               and the limit of open files.
  /// @param is_stopping Returns whether the whole node is being stopped.
  command_table(launcher_channel& node, const proto::LauncherEstate& estate,
                std::function<bool()> is_stopping);

  // -- modifiers --------------------------------------------------------------

  void handle(const proto::LaunchRequest& x);

  /// Reads the pipes that are ready.
  void read_pipes();

  /// Reaps the children that have ended.
  void reap();

  /// Handles expired timers: ends pauses, advances stops, and sends progress
  /// updates.
  /// @returns When to call this function again, unless an event occurs earlier.
  launch_time attend();

  /// Handles the exit of the node process: kills all commands that are not kept
  /// for the next one.
  void lose_node();

  /// Saves all commands in *out*, before the launcher execs a new binary.
  void save_for_exec(proto::LauncherEstate& out);

  /// Undoes `save_for_exec` after the exec has failed.
  void resume_without_exec();

  // -- properties -------------------------------------------------------------

  /// Returns a descriptor that is readable when `read_pipes` has work to do.
  int pipes() const {
    return pipes_.get();
  }

  /// Returns the number of commands that outlive the node process.
  size_t count_kept() const;

  size_t size() const {
    return commands_.size();
  }

private:
  launcher_command* find(uint64_t id);

  void add(launcher_command x);

  void start(const proto::StartCommand& x);

  void stop(const proto::StopCommand& x);

  /// Extends the time at which a command is killed, unless that has passed.
  void renew(const proto::RenewCommand& x);

  /// Records a memory measurement that the node has taken.
  void note(const proto::NoteMemory& x);

  void pause(const proto::PauseCommand& x);

  void send_signal(const proto::SignalCommand& x);

  void list();

  void adopt(uint64_t id);

  void forget(uint64_t id);

  /// Makes the next `attend` check the processes of *x*.
  void check_soon(launcher_command& x);

  void watch_pipe(int operation, const unique_fd& pipe, uint64_t id);

  void close_pipe(unique_fd& pipe);

  /// Reports the start of *x* once the outcome of its `exec` call is known.
  void check_exec(launcher_command& x);

  /// Handles the timers of one command, and erases the command if it is
  /// finished and not kept.
  launch_time attend(launcher_command& x, launch_time now);

  void finish(launcher_command& x);

  void send_start(const launcher_command& x);

  void send_progress_update(const launcher_command& x, proto::CommandNews news);

  void send_end(const launcher_command& x);

  // -- member variables -------------------------------------------------------

  launcher_channel& node_;

  std::function<bool()> is_stopping_;

  /// Limit of open files for commands that do not set one.
  rlim_t open_files_;

  /// An epoll instance for the progress and exec-status pipes of all commands.
  unique_fd pipes_;

  std::map<uint64_t, launcher_command> commands_;

  /// Commands with a pending timer: a process check or a progress update.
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
