// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstdint>

namespace coppice {

/// Detects that the tasks of a product keep arriving faster than they start. A
/// single large submit does not count.
class backlog_watch {
public:
  using ms = std::chrono::milliseconds;

  /// Counts tasks that joined the queue, and takes a sample if one is due.
  void arrived(int64_t tasks, ms now) {
    if (now - sampled_at_ >= min_sample_interval) {
      rises_ = balance_ > sampled_ ? rises_ + 1 : 0;
      if (rises_ == 0)
        balance_ = 0;
      sampled_ = balance_;
      step_ = now - sampled_at_;
      sampled_at_ = now;
    }
    balance_ += tasks;
  }

  /// Counts a task that left the queue.
  void started() {
    --balance_;
  }

  bool is_growing(ms now) const {
    return rises_ >= min_rises && balance_ >= min_backlog_tasks
           && now - sampled_at_ <= 2 * step_;
  }

private:
  static constexpr ms min_sample_interval{20'000};
  /// The backlog counts as growing after rising in this many samples in a row.
  static constexpr auto min_rises = 3;
  static constexpr auto min_backlog_tasks = 10;

  /// Arrivals minus starts since the backlog began to grow: the current value,
  /// and the value at the last sample.
  int64_t balance_ = 0;
  int64_t sampled_ = 0;

  ms sampled_at_ = -min_sample_interval;
  /// Time between the last two samples.
  ms step_{0};
  /// Number of consecutive samples at which the backlog had grown.
  int rises_ = 0;
};

} // namespace coppice
