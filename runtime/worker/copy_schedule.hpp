// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

namespace coppice {

/// Limits the snapshots that a command asks for to 1 % of its running time, of
/// which five seconds can be saved up.
struct snapshot_budget {
  using time_point = std::chrono::steady_clock::time_point;

  void charge(time_point now, time_point::duration took) {
    allowed_at
      = std::max(allowed_at, now - 100 * std::chrono::seconds{5}) + 100 * took;
  }

  /// The earliest time for the next snapshot.
  time_point allowed_at = time_point::min();
};

/// Schedules the copies of a running command's restart files (`--resume`), and
/// remembers the outcome of the last copy.
class copy_schedule {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// @param period Time between copies; 0 for none.
  /// @param has_copy Whether the task has a checkpoint already.
  /// @param may_lengthen Whether the period grows until the pauses for copies
  ///                     take at most 1 % of the time.
  copy_schedule(std::chrono::milliseconds period, bool has_copy,
                bool may_lengthen = false)
    : min_period_(period),
      period_(period),
      has_copy_(has_copy),
      may_lengthen_period_(may_lengthen) {}

  /// Records the start of the command. An adopted command is copied at once,
  /// because its last copy may be old.
  void start(time_point now, bool is_adopted);

  /// Records that the command is paused for a copy, or continues.
  void record_pause(time_point now, bool is_paused);

  /// Records the end of a copy.
  /// @param is_new Whether it has made a new checkpoint.
  void record(time_point now, bool is_new, const std::optional<error>& failure);

  /// Records that a copy was not made, because the command had begun a write.
  void postpone(time_point until) {
    due_at_ = until;
  }

  /// Returns to the shortest period.
  void forget_pauses(time_point now) {
    if (std::exchange(period_, min_period_) > min_period_)
      due_at_ = std::min(due_at_, now + min_period_);
  }

  bool is_due(time_point now) const {
    return now >= due_at_;
  }

  bool has_copy() const {
    return has_copy_;
  }

  /// Returns why the last copy has failed, if it has.
  const std::optional<error>& failure() const {
    return failure_;
  }

  /// Returns a warning with the reason if no copy has succeeded for three
  /// periods; otherwise empty.
  std::string describe_overdue(time_point now) const;

private:
  std::chrono::milliseconds min_period_;
  std::chrono::milliseconds period_;

  bool has_copy_;
  bool may_lengthen_period_;

  /// Set while the command is paused.
  std::optional<time_point> paused_at_;

  /// Sum of the pauses for the current copy.
  time_point::duration paused_{0};

  time_point due_at_ = time_point::max();

  /// When the checkpoint was last known to be up to date.
  time_point current_at_;

  std::optional<error> failure_;
};

} // namespace coppice
