// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace coppice {

/// Decides how many tasks a worker requests beyond its free slots. A lease
/// takes about as long as a short command, so a slot that waited for each lease
/// would be idle half of the time.
///
/// A prefetched task that does not get a slot soon must be given back, so
/// prefetching needs strong evidence: an ongoing streak of short commands.
class prefetch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Longest command that counts as short, and longest pause in a streak.
  static constexpr auto short_time = std::chrono::milliseconds{50};

  static constexpr uint32_t min_streak = 64;

  /// Records the end of a command.
  void ended(time_point started, time_point now) {
    auto continues = now - started <= short_time && now - last_ <= short_time;
    streak_ = continues ? std::min(streak_ + 1, min_streak) : 0;
    last_ = now;
  }

  /// Returns the number of tasks to prefetch.
  uint32_t ahead(uint32_t slots, time_point now) const {
    auto is_on = streak_ == min_streak && now - last_ <= short_time;
    return is_on ? std::min(3 * slots, 64u) : 0;
  }

private:
  uint32_t streak_ = 0;
  time_point last_;
};

} // namespace coppice
