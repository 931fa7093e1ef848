// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstdint>

namespace coppice {

/// Notices that the tasks of a product keep arriving faster than they start.
/// One large submit is not that.
class backlog_watch {
public:
  using ms = std::chrono::milliseconds;

  void arrived(int64_t tasks, ms now) {
    if (now - sampled_at_ >= least_step) {
      rises_ = balance_ > sampled_ ? rises_ + 1 : 0;
      if (rises_ == 0)
        balance_ = 0;
      sampled_ = balance_;
      step_ = now - sampled_at_;
      sampled_at_ = now;
    }
    balance_ += tasks;
  }

  void started() {
    --balance_;
  }

  bool is_growing(ms now) const {
    return rises_ >= least_rises && balance_ >= least_tasks
           && now - sampled_at_ <= 2 * step_;
  }

private:
  static constexpr ms least_step{20'000};
  static constexpr auto least_rises = 3;
  static constexpr auto least_tasks = 10;

  /// Arrivals minus starts since the rise began, and at the last sample.
  int64_t balance_ = 0;
  int64_t sampled_ = 0;

  ms sampled_at_ = -least_step;
  ms step_{0};
  int rises_ = 0;
};

} // namespace coppice
