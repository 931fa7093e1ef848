// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/process_meter.hpp"

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <vector>

namespace coppice {

/// Measures the total memory of each command's processes. A command may be
/// killed because of the result, so a new peak is always measured exactly. Not
/// thread-safe.
class memory_meter {
public:
  using clock = std::chrono::steady_clock;

  struct command {
    uint64_t launch_id = 0;
    /// The command's main process.
    pid_t pid = 0;
    uint64_t peak_bytes = 0;
    /// Whether the command has a memory limit that is enforced with this meter.
    bool needs_frequent_measuring = false;
  };

  struct reading {
    /// Memory by launch id. Omits a command whose exact measurement is not due
    /// yet.
    std::map<uint64_t, uint64_t> bytes;
    /// CPU time by launch id, for all commands; see `command_processes`.
    std::map<uint64_t, uint64_t> cpu_ms;

    /// Duration of the call, without the exact measurements of shared memory.
    clock::duration took{0};
  };

  reading measure(const std::vector<command>& xs);

private:
  group_meter finder_;

  /// By launch id: when the command's shared memory may be measured again.
  std::map<uint64_t, clock::time_point> next_shared_scan_;
};

} // namespace coppice
