// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace coppice {

/// Measures how long a process has left all requests unanswered. Pure.
class hang_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using ms = std::chrono::milliseconds;

  /// Updates the measurement. Call it several times a second.
  /// @param signs Number of signs of life from the process so far.
  /// @param is_awaited Whether it got a request since its last sign of life.
  void look(time_point now, uint64_t signs, bool is_awaited) {
    // Caps the step: if this node was frozen, the process may have been, too.
    auto passed
      = std::min<time_point::duration>(now - last_update_, max_tick_gap);
    auto is_still_silent
      = was_answer_awaited_ && is_awaited && signs == life_sign_count_;
    silence_ = is_still_silent ? silence_ + passed : time_point::duration{0};
    last_update_ = now;
    life_sign_count_ = signs;
    was_answer_awaited_ = is_awaited;
  }

  ms silence() const {
    return std::chrono::duration_cast<ms>(silence_);
  }

  /// Returns whether to send a probe that the process can answer at once. Its
  /// other requests may be long polls, and its health checks may only connect.
  bool needs_probe(ms hang_timeout) const {
    return silence() >= std::min(hang_timeout / 4, ms{5'000});
  }

private:
  static constexpr ms max_tick_gap{1'000};

  time_point last_update_{};
  time_point::duration silence_{0};
  uint64_t life_sign_count_ = 0;
  bool was_answer_awaited_ = false;
};

} // namespace coppice
