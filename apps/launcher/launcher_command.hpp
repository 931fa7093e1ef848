// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/error.hpp"
#include "runtime/os/line_cutter.hpp"
#include "runtime/os/unique_fd.hpp"

#include <sys/resource.h>
#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace coppice {

/// Environment variable with the id of a command's start request. It identifies
/// stray processes that left the command's group.
inline constexpr const char* launch_id_variable = "COPPICE_LAUNCH_ID";

/// A command, from its fork to its last event. Owned by the launcher.
struct launcher_command {
  using time_point = std::chrono::steady_clock::time_point;

  /// How the leader of the process group ended.
  struct ending {
    int wait_status = 0;
    rusage usage{};
  };

  uint64_t id = 0;
  /// For messages, like *folder*.
  std::string program;
  std::string folder;
  /// Pid of the group leader; also the id of the group and the session.
  pid_t pid = 0;
  /// Open until the exec, which either closes it or reports why it failed.
  unique_fd exec_status;
  /// Why the command never ran; empty: it did, or that is still unknown.
  std::string failure;
  /// Read end of the pipe that is descriptor 3 of the command.
  unique_fd progress;
  line_cutter lines;
  /// SIGTERM must wait for the exec, or it would hit the launcher's code.
  bool wants_term = false;
  std::optional<time_point> kill_at;
  /// Time since boot at which the command is killed; 0: never.
  std::chrono::nanoseconds ends_at{0};
  /// Set once the leader has been reaped, or given up on.
  std::optional<ending> end;
  /// A process of the group that may not be killed; 0: none.
  pid_t outlived_by = 0;
  /// No process of the group is left.
  bool group_gone = false;
  /// End of the wait for processes that still hold the progress pipe.
  std::optional<time_point> drain_until;
};

/// Starts a command: forks a child that becomes the program of *x*.
/// @param x The request.
/// @param open_files The command's limit of open files if *x* has none.
/// @returns The command, whose exec may still fail, or why it was not started.
result<launcher_command> start_command(const proto::StartCommand& x,
                                       const rlimit& open_files);

/// Checks whether the exec of *x* has happened. If so, closes `exec_status`,
/// and sets `failure` if it failed.
void read_exec_status(launcher_command& x);

} // namespace coppice
