// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

// Resources that processes of this machine use, according to proc(5).

namespace coppice {

/// Resources of one process, or of several together.
struct process_sizes {
  /// Excludes pages of mapped files, which the system reclaims when it needs
  /// them. Includes what is swapped out.
  uint64_t memory_bytes = 0;
  /// For several processes, the number of the one nearest to its limit.
  uint64_t open_files = 0;
  /// Maximum number of open files; 0 if unknown.
  uint64_t files_limit = 0;
  uint64_t threads = 0;
};

/// Returns the resources of a process, or `nullopt` if it is gone.
std::optional<process_sizes> measure_process(pid_t pid);

/// Returns `memory_bytes` of a process, which is cheap; 0 if it is gone.
uint64_t memory_of(pid_t pid);

/// Does the same, but counts only its part of what it shares. Takes the system
/// 10 ms per GiB.
uint64_t own_part_of_memory(pid_t pid);

struct command_processes {
  std::vector<pid_t> pids;
  /// Includes the children that they have reaped.
  uint64_t cpu_ms = 0;
};

/// Measures commands with all their processes: those in their process group or
/// session, their descendants, and orphans that still have their launch id. Not
/// thread-safe.
class group_meter {
public:
  /// Launch ids of commands by their main processes.
  using commands = std::map<pid_t, uint64_t>;

  /// Returns the total resources of each command, with shared memory counted
  /// once. Reads /proc once, however many commands there are.
  std::map<pid_t, process_sizes> measure(const commands& groups);

  /// Returns the processes of each command that have memory of their own.
  std::map<pid_t, command_processes> processes(const commands& groups);

private:
  using clock = std::chrono::steady_clock;

  /// A process by its id and the time of its start.
  using process_key = std::pair<pid_t, uint64_t>;

  class owner_search;

  /// @param memory By group and process, including all that is shared.
  void
  count_shared_once(std::map<pid_t, process_sizes>& groups,
                    const std::map<pid_t, std::map<pid_t, uint64_t>>& memory);

  /// By group: fraction of its memory that remains when memory shared by its
  /// processes is counted once.
  std::map<pid_t, double> parts_;

  /// When to update these fractions.
  clock::time_point due_;

  /// Launch ids of processes outside the sessions of their commands. They may
  /// lose their parents, and overwrite their environment.
  std::map<process_key, uint64_t> strays_;
};

} // namespace coppice
