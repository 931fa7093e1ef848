// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/launcher/command_groups.hpp"
#include "apps/launcher/process_tree.hpp"

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <unordered_map>
#include <vector>

namespace coppice {

/// Tracks which command each child of the launcher belongs to. A process whose
/// parent exits becomes such a child, an *orphan*. Its command is identified by
/// its control group, or else by its session, its environment, or the pipes
/// that it writes to.
class process_owners {
public:
  explicit process_owners(const command_groups& groups) : groups_(groups) {}

  /// Adds a command whose main process is *pid*.
  /// @param runs Whether the main process has not been reaped yet.
  /// @param outputs The command's output and progress pipes.
  void add(uint64_t id, pid_t pid, bool runs, std::vector<file_id> outputs);

  /// Removes a command that is over.
  void remove(uint64_t id, pid_t pid);

  /// Forgets a child that was reaped or given up on.
  /// @returns The id of the child's command, if that is known.
  std::optional<uint64_t> release(pid_t pid);

  /// Looks for new orphans, and kills those of commands that are over.
  void refresh();

  /// Kills the orphans of unknown origin that `refresh` has found, but only if
  /// no command is left that they could belong to.
  void kill_unknown();

  std::vector<pid_t> orphans_of(uint64_t id) const;

  /// Returns whether `refresh` has found orphans of unknown origin.
  bool has_unknown() const {
    return !pids_without_owner_.empty();
  }

private:
  std::optional<uint64_t> find_owner(pid_t pid) const;

  /// Returns the only command to whose outputs *pid* writes.
  std::optional<uint64_t> find_writer(pid_t pid) const;

  const command_groups& groups_;

  /// Orphans of each command that is not over.
  std::unordered_map<uint64_t, std::vector<pid_t>> orphans_;

  /// The files that each command has as its output, by launch id.
  std::unordered_map<uint64_t, std::vector<file_id>> outputs_;

  /// Command ids by session id.
  std::unordered_map<pid_t, uint64_t> sessions_;

  /// Command ids by pid, for all known children.
  std::unordered_map<pid_t, uint64_t> owners_;

  std::vector<pid_t> pids_without_owner_;
};

} // namespace coppice
