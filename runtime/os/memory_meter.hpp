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

/// Sums up the memory of the processes of commands. A command may be killed for
/// the result, so it is never an estimate if it is a new peak. Not thread-safe.
class memory_meter {
public:
  using clock = std::chrono::steady_clock;

  struct command {
    uint64_t launch_id = 0;
    /// Its main process.
    pid_t pid = 0;
    uint64_t peak_bytes = 0;
    /// Whether it has a limit that depends on this meter.
    bool is_policed = false;
  };

  struct reading {
    /// By launch id. Lacks commands whose turn has not come.
    std::map<uint64_t, uint64_t> bytes;
    /// By launch id, for all commands; see `command_processes`.
    std::map<uint64_t, uint64_t> cpu_ms;

    /// Time for the part of the work that each call has.
    clock::duration took{0};
  };

  reading measure(const std::vector<command>& xs);

private:
  group_meter finder_;

  /// By launch id: when its shared memory may be counted again.
  std::map<uint64_t, clock::time_point> rests_until_;
};

} // namespace coppice
