// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <sys/types.h>

namespace coppice {

/// The process name of a launcher.
inline constexpr const char* launcher_name = "coppice-launch";

/// Internal command lines with which one version of Coppice calls another.
/// `coppice launcher --resume FD` runs `resume_launcher`. `coppice launcher
/// --adopts-logs ARGUMENTS` exits with 0 if `coppice node ARGUMENTS` would
/// adopt commands.
inline constexpr const char* launcher_word = "launcher";
inline constexpr const char* resume_flag = "--resume";
inline constexpr const char* adopts_logs_flag = "--adopts-logs";

/// Start options of a launcher. All other descriptors above 2 are closed.
struct launcher_start {
  /// One end of a stream socket pair; the first node has the other one.
  int socket = -1;
  /// The socket to the keeper (see keeper_line.hpp); -1 if there is no keeper
  /// to start another node.
  int keeper_line = -1;
  /// A descriptor to keep open for as long as the launcher runs, or -1.
  int lock = -1;
  /// The process to which SIGTERM is forwarded, or 0. Whoever stops one process
  /// of a node means to stop all of them.
  pid_t keeper = 0;
};

/// Starts commands for a node process. Commands that have a `note` keep running
/// after that process exits, so that the next one can adopt them.
///
/// Runs in a separate process with a single thread, because a process with
/// threads cannot fork safely. It speaks proto/launcher.proto with the node. It
/// exits when the keeper says so or dies, when a node sends an invalid message,
/// and when a node exits and leaves no command to keep. Then it kills every
/// process that descends from a command, even those that left their process
/// group.
/// @returns The exit code of the process.
/// @pre The process has one thread, no children, and does nothing else.
int run_launcher(const launcher_start& x);

/// Continues as the launcher that this process was before its exec.
/// @param file Descriptor of a `LauncherEstate`.
int resume_launcher(int file);

} // namespace coppice
