// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/usage/memory_rules.hpp"

#include <algorithm>

namespace coppice {

std::chrono::nanoseconds delay_after_measuring(std::chrono::nanoseconds took,
                                               bool enforces_limits) {
  using namespace std::chrono_literals;
  return enforces_limits ? std::max<std::chrono::nanoseconds>(100ms, 10 * took)
                         : std::max<std::chrono::nanoseconds>(1s, 100 * took);
}

uint64_t peak_of(const proto::CommandExited& x,
                 const proto::ExecPayload& exec) {
  auto largest = x.max_resident_bytes();
  // The limit `memory` applies per process, so only the largest one counts.
  if (exec.limits().memory_bytes() > 0 && !x.exceeded_ram())
    return largest;
  // The kernel's peak misses no spike, but includes pages of mapped files.
  auto ram = exec.resources().ram_bytes();
  auto is_plausible = ram == 0 || largest <= ram || x.peak_bytes() == 0;
  return std::max(x.peak_bytes(), is_plausible ? largest : 0);
}

} // namespace coppice
