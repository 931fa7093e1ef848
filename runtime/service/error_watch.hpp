// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstdint>

namespace coppice {

/// Tells whether a process fails most of its requests. Judges at most every 5
/// s, by at least five answers, and forgets what is five minutes old. Pure.
class error_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Numbers of answers so far.
  struct counts {
    uint64_t all = 0;
    /// With a status of 5xx.
    uint64_t failed = 0;
  };

  bool is_failing(counts now_counted, time_point now) {
    using namespace std::chrono_literals;
    auto all = now_counted.all - judged_.all;
    if (now - judged_at_ < (all >= least_answers ? 5s : 300s))
      return is_failing_;
    is_failing_
      = all >= least_answers && 2 * (now_counted.failed - judged_.failed) > all;
    judged_ = now_counted;
    judged_at_ = now;
    return is_failing_;
  }

private:
  static constexpr uint64_t least_answers = 5;

  counts judged_;
  time_point judged_at_{};
  bool is_failing_ = false;
};

} // namespace coppice
