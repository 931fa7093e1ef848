// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <limits>

namespace coppice {

/// State time of a group, in milliseconds, on the member that leads: continues
/// from the time in the tables at the pace of the monotonic clock. One thread
/// sets it, any thread reads it. Until it is set it is long ago, and no
/// deadline has passed.
class state_clock {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Continues from *state_ms* at *now*.
  void set(int64_t state_ms, time_point now) noexcept {
    ahead_ms_ = state_ms - to_ms(now);
  }

  /// Records that the tables are at *state_ms*: the clock is never behind them.
  void reached(int64_t state_ms, time_point now) noexcept {
    if (at(now) < state_ms)
      set(state_ms, now);
  }

  /// Records the term in which this member leads, with tables that have
  /// everything committed before it; 0 if it does not lead.
  /// @param tables_ms Returns the state time of the tables.
  template <class F>
  void lead(uint64_t term, time_point now, F tables_ms) {
    if (term != term_ && term != 0)
      set(tables_ms(), now);
    term_ = term;
  }

  /// Returns whether the state time is known, i.e. whether this member leads.
  bool runs() const noexcept {
    return term_ != 0;
  }

  /// Returns whether this clock was ever set.
  bool is_set() const noexcept {
    return ahead_ms_ != unset;
  }

  /// Returns the state time at *now*.
  int64_t at(time_point now) const noexcept {
    return ahead_ms_ + to_ms(now);
  }

private:
  static constexpr int64_t unset = std::numeric_limits<int64_t>::min() / 2;

  static int64_t to_ms(time_point x) noexcept {
    using std::chrono::milliseconds;
    return std::chrono::floor<milliseconds>(x.time_since_epoch()).count();
  }

  std::atomic<int64_t> ahead_ms_ = unset;

  std::atomic<uint64_t> term_ = 0;
};

} // namespace coppice
