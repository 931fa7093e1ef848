// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/os/unique_fd.hpp"

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <vector>

namespace coppice {

/// Gives each command its own control group (cgroup v2). Does nothing unless
/// the keeper has claimed a delegated group.
class command_groups {
public:
  /// @param root See `claimed_control_group`; empty if there is none.
  explicit command_groups(std::filesystem::path root);

  /// Creates a command's control group, and records its path in *x*.
  /// @returns The open `cgroup.procs` file; invalid if the command gets no
  ///          group.
  unique_fd create(proto::CommandRecord& x);

  /// Records the resource usage of a finished command's group, kills the
  /// processes that are left in the group, and removes it.
  void close(proto::CommandRecord& x);

  /// Returns the id of the command whose control group contains *pid*.
  std::optional<uint64_t> owner_of(pid_t pid) const;

  /// Removes the groups of commands that an earlier launcher has left.
  void remove_all();

private:
  std::filesystem::path root_;

  /// Groups whose removal must be retried, because they still had dying
  /// processes.
  std::vector<std::filesystem::path> left_;

  bool has_warned_ = false;
};

} // namespace coppice
