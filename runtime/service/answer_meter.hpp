// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/service/error_watch.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdint>

namespace coppice {

/// Counts the requests to a process and measures how long its answers take. Any
/// thread may add; only one may take.
class answer_meter {
public:
  using duration = std::chrono::steady_clock::duration;

  /// Summary of the answers since the last `take`.
  struct summary {
    uint64_t count = 0;
    /// Accurate to a fifth.
    double median_ms = 0;
  };

  /// Counts a request, whether or not its answer is added.
  void begin() noexcept {
    ++begun_;
    is_awaited_ = true;
  }

  /// Records a sign of life: an answer to anything, or a part of one.
  void heard() noexcept {
    ++heard_;
    is_awaited_ = false;
  }

  /// Records a health check that got no answer.
  void missed() noexcept {
    is_awaited_ = true;
  }

  /// Records whether the answer to a request began in time.
  void judge(bool in_time) noexcept {
    if (in_time)
      timeouts_ = 0;
    else
      ++timeouts_;
  }

  void count_status(unsigned status) noexcept {
    ++answers_;
    if (status >= 500)
      ++failures_;
  }

  error_watch::counts statuses() const noexcept {
    return {answers_, failures_};
  }

  /// Records that the process is stopped, whatever it still answers.
  void cut() noexcept {
    is_cut_ = true;
  }

  bool is_cut() const noexcept {
    return is_cut_;
  }

  /// Returns the number of all signs of life so far.
  uint64_t signs() const noexcept {
    return heard_;
  }

  /// Returns whether it was asked anything since the last sign of life.
  bool is_awaited() const noexcept {
    return is_awaited_;
  }

  /// Returns how many requests have timed out since the last answer to one.
  uint64_t timeouts() const noexcept {
    return timeouts_;
  }

  /// Adds the time that an answer took.
  void add(duration took) noexcept {
    ++counts_[index_of(took)];
    ++count_;
  }

  /// Returns the number of all requests so far.
  uint64_t begun() const noexcept {
    return begun_;
  }

  /// Returns the number of answers that were not taken yet.
  uint64_t count() const noexcept {
    return count_;
  }

  /// Returns a summary of the answers and removes them.
  summary take() noexcept {
    std::array<uint64_t, size> taken{};
    summary out;
    for (size_t i = 0; i < size; ++i)
      out.count += taken[i] = counts_[i].exchange(0);
    count_ -= out.count;
    uint64_t seen = 0;
    for (size_t i = 0; i < size && out.median_ms == 0; ++i) {
      seen += taken[i];
      if (2 * seen >= out.count && out.count > 0)
        out.median_ms
          = least_ms * std::exp2((static_cast<double>(i) + 0.5) / per_octave);
    }
    return out;
  }

private:
  /// Number of buckets, which cover 50 us to three quarters of an hour.
  static constexpr size_t size = 104;

  static constexpr double per_octave = 4;

  static constexpr double least_ms = 0.05;

  static size_t index_of(duration took) noexcept {
    auto ms = std::chrono::duration<double, std::milli>{took}.count();
    if (ms <= least_ms)
      return 0;
    auto i = static_cast<size_t>(per_octave * std::log2(ms / least_ms));
    return std::min(i, size - 1);
  }

  std::array<std::atomic<uint64_t>, size> counts_{};

  std::atomic<uint64_t> count_ = 0;

  std::atomic<uint64_t> begun_ = 0;

  std::atomic<uint64_t> heard_ = 0;

  std::atomic<uint64_t> timeouts_ = 0;

  std::atomic<bool> is_awaited_ = false;
  std::atomic<uint64_t> answers_ = 0;
  std::atomic<uint64_t> failures_ = 0;
  std::atomic<bool> is_cut_ = false;
};

} // namespace coppice
