// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/resources.hpp"
#include "runtime/task/task_id.hpp"

#include <chrono>
#include <vector>

namespace coppice {

/// A time or a time limit that is not known. It is later than any other.
inline constexpr auto unknown_time = std::chrono::milliseconds::max();

/// An attempt that occupies resources.
struct running_attempt {
  task_id task;
  resources size;
  /// The latest end: when its time limit and its stop timeout have passed.
  std::chrono::milliseconds end = unknown_time;
  /// The attempt is a *filler*: it uses reserved resources, and is preempted
  /// when the task with the reservation could start.
  bool fills_gap = false;

  bool operator==(const running_attempt&) const = default;
};

/// What a worker reports about the attempts of all shards.
struct running_report {
  /// Attempts without a time limit appear only after their first second.
  std::vector<running_attempt> attempts;
  /// The stop timeout of tasks that do not set one.
  std::chrono::milliseconds stop_timeout{0};
};

/// When the resources of a worker, a cap or a pool become free. The places of a
/// pool count as slots.
struct timeline {
  using ms = std::chrono::milliseconds;

  /// Returns the latest end of *x*. An overdue attempt counts as ending at
  /// once, but after a minute its end is unknown.
  ms end_of(const running_attempt& x) const;

  /// Returns what is certain to be free at *time*, if nothing else starts.
  resources free_at(ms time) const;

  /// Returns when *size* is certain to be free; `now` if it is free already.
  ms earliest_fit(const resources& size) const;

  /// Returns this timeline after all fillers have been preempted.
  timeline without_fillers() const;

  resources idle() const {
    return capacity.less(used);
  }

  ms now{0};
  resources capacity;
  /// May exceed *capacity*, for example after a cap was lowered.
  resources used;
  /// The part of *used* that these do not explain has an unknown end.
  std::vector<running_attempt> attempts{};
};

} // namespace coppice
