// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/memory_meter.hpp"

#include <algorithm>

namespace coppice {

namespace {

uint64_t sum_over_processes(const std::vector<pid_t>& xs,
                            uint64_t (*measure)(pid_t)) {
  uint64_t sum = 0;
  for (auto pid : xs)
    sum += measure(pid);
  return sum;
}

} // namespace

memory_meter::reading memory_meter::measure(const std::vector<command>& xs) {
  auto begin = clock::now();
  std::erase_if(next_shared_scan_, [&](auto& x) { return x.second <= begin; });
  group_meter::commands mains;
  for (auto& x : xs)
    mains.emplace(x.pid, x.launch_id);
  auto processes = finder_.processes(mains);
  reading out;
  clock::duration for_shared{0};
  for (auto& x : xs) {
    auto& own = processes[x.pid].pids;
    out.cpu_ms.emplace(x.launch_id, processes[x.pid].cpu_ms);
    auto bytes = sum_over_processes(own, memory_of);
    if (own.size() > 1 && bytes > x.peak_bytes) {
      if (next_shared_scan_.contains(x.launch_id))
        continue;
      auto from = clock::now();
      bytes = sum_over_processes(own, own_part_of_memory);
      // Measures twice: the shares of shared memory change if a process exits.
      if (bytes > x.peak_bytes)
        bytes = std::min(bytes, sum_over_processes(own, own_part_of_memory));
      auto took = clock::now() - from;
      for_shared += took;
      next_shared_scan_[x.launch_id]
        = from + took * (x.needs_frequent_measuring ? 10 : 100);
    }
    out.bytes.emplace(x.launch_id, bytes);
  }
  out.took = clock::now() - begin - for_shared;
  return out;
}

} // namespace coppice
