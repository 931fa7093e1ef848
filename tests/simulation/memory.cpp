// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/simulation/memory.hpp"

#include "runtime/os/memory_meter.hpp"

namespace coppice::sim {

namespace {

/// By launch id.
std::map<uint64_t, uint64_t> used_memory;

} // namespace

void set_used_memory(uint64_t launch_id, uint64_t bytes) {
  used_memory[launch_id] = bytes;
}

/// The linker puts this in place of `memory_meter::measure`, which reads /proc.
memory_meter::reading
measure_programs(memory_meter*,
                 const std::vector<memory_meter::command>&
                   xs) asm("__wrap__ZN7coppice12memory_"
                           "meter7measureERKSt6vectorINS0_7commandESaIS2_EE");

memory_meter::reading
measure_programs(memory_meter*, const std::vector<memory_meter::command>& xs) {
  memory_meter::reading out;
  for (auto& x : xs) {
    out.bytes[x.launch_id] = used_memory[x.launch_id];
    out.cpu_ms[x.launch_id] = 0;
  }
  return out;
}

} // namespace coppice::sim
