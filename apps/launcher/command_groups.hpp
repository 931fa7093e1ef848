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

/// Gives commands control groups (version 2) of their own. Does nothing unless
/// the keeper has claimed a delegated group.
class command_groups {
public:
  /// @param root See `claimed_control_group`; empty if there is none.
  explicit command_groups(std::filesystem::path root);

  /// Creates the group of a command, and names it in *x*.
  /// @returns Its file `cgroup.procs`; nothing if it gets no group.
  unique_fd create(proto::CommandRecord& x);

  /// Records what the group of a command that is over has used, kills what is
  /// left in it, and removes it.
  void close(proto::CommandRecord& x);

  /// Returns the command in whose group a process is.
  std::optional<uint64_t> owner_of(pid_t pid) const;

  /// Removes the groups of commands that an earlier launcher has left.
  void remove_all();

private:
  std::filesystem::path root_;

  /// Groups that still had dying processes.
  std::vector<std::filesystem::path> left_;

  bool has_warned_ = false;
};

} // namespace coppice
