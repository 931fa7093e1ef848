// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/process_info.hpp"

#include <sys/types.h>

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// Information about processes from /proc, for the keeper and the launcher. Only
// their main thread may ask for its own children.

namespace coppice {

/// Sends SIGKILL to *pid* and all its descendants. May miss processes that are
/// forked in the meantime.
/// @returns Whether this user may kill *pid*.
bool kill_tree(pid_t pid);

/// Children of a process that are still there after an attempt to kill them.
struct survivors {
  /// Killed, but not ended yet.
  std::vector<pid_t> dying;
  /// Not killed: they belong to another user, e.g. after `sudo`.
  std::vector<pid_t> foreign;
  /// Whether there may be children in neither list: /proc omits some while
  /// others are ending, and all of them if it cannot be read.
  bool is_incomplete = false;
};

/// Reaps the children that have ended, and kills every descendant of the caller
/// once, without waiting. Must be repeated until the result is complete and
/// nothing is dying: orphans become children of the caller, and a process may
/// fork while it is killed.
/// @pre The caller is a child subreaper, and nobody else reaps.
survivors kill_descendants();

/// Device and inode.
using file_id = std::pair<dev_t, ino_t>;

/// Returns the file or pipe that a process has open as *fd*; `nullopt` for a
/// device, or if it cannot be told.
std::optional<file_id> file_of(pid_t pid, int fd);

/// Does the same for a descriptor of the caller.
std::optional<file_id> file_of(int fd);

/// Returns what `prctl(PR_SET_NAME)` set for *pid*; empty if it is gone.
std::string process_name(pid_t pid);

/// Returns whether a thread of *pid* is in one of the *states* of proc(5).
bool has_thread_in(pid_t pid, std::string_view states);

/// Returns when *pid* was started, in ticks since boot; 0 if it has ended. With
/// the pid it names a process for as long as the machine runs.
unsigned long long start_time(pid_t pid);

/// Closes every descriptor of the caller but 0, 1, 2 and *kept*.
void close_descriptors_but(std::initializer_list<int> kept);

} // namespace coppice
