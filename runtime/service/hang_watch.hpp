// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace coppice {

/// Measures how long a process has left all questions unanswered. Pure.
class hang_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using ms = std::chrono::milliseconds;

  /// Call this several times a second.
  /// @param signs Number of its signs of life so far.
  /// @param is_awaited Whether it was asked anything since the last one.
  void look(time_point now, uint64_t signs, bool is_awaited) {
    // If the observer has stood still, the process may have, too.
    auto passed = std::min<time_point::duration>(now - looked_, longest_step);
    auto goes_on = was_awaited_ && is_awaited && signs == signs_;
    silence_ = goes_on ? silence_ + passed : time_point::duration{0};
    looked_ = now;
    signs_ = signs;
    was_awaited_ = is_awaited;
  }

  ms silence() const {
    return std::chrono::duration_cast<ms>(silence_);
  }

  /// Returns whether to ask the process something that it can answer at once:
  /// its requests may be long polls, and its health checks only connections.
  bool needs_probe(ms hang_timeout) const {
    return silence() >= std::min(hang_timeout / 4, ms{5'000});
  }

private:
  static constexpr ms longest_step{1'000};

  time_point looked_{};
  time_point::duration silence_{0};
  uint64_t signs_ = 0;
  bool was_awaited_ = false;
};

} // namespace coppice
