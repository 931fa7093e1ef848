// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstdint>

namespace coppice {

/// Detects whether a process fails most of its requests. Evaluates at most
/// every 5 s, needs at least five responses, and discards counts that are five
/// minutes old. Pure.
class error_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Total numbers of responses so far.
  struct counts {
    uint64_t all = 0;
    /// Responses with a status of 5xx.
    uint64_t failed = 0;
  };

  bool is_failing(counts now_counted, time_point now) {
    using namespace std::chrono_literals;
    auto all = now_counted.all - evaluated_counts_.all;
    if (now - evaluated_at_ < (all >= min_responses ? 5s : 300s))
      return is_failing_;
    is_failing_ = all >= min_responses
                  && 2 * (now_counted.failed - evaluated_counts_.failed) > all;
    evaluated_counts_ = now_counted;
    evaluated_at_ = now;
    return is_failing_;
  }

private:
  static constexpr uint64_t min_responses = 5;

  counts evaluated_counts_;
  time_point evaluated_at_{};
  bool is_failing_ = false;
};

} // namespace coppice
