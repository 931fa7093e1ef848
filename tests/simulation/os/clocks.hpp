// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/os/fibers.hpp"

#include <ctime>

namespace coppice::sim {

/// The date on which each simulation begins: 1 January 2020.
inline constexpr std::chrono::seconds first_date{1'577'836'800};

/// Returns what a clock of this process showed when the simulation began.
inline duration start_of(clockid_t clock) {
  return clock == CLOCK_REALTIME ? first_date + this_process().clock_offset
                                 : 24h;
}

inline duration to_duration(timespec x) {
  return std::chrono::seconds{x.tv_sec} + duration{x.tv_nsec};
}

inline timespec to_timespec(duration x) {
  return {x / 1s, (x % 1s).count()};
}

} // namespace coppice::sim
