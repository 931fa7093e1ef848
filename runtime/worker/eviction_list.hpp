// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

#include <array>
#include <chrono>
#include <optional>

namespace coppice {

/// The reasons for which an attempt should save a checkpoint and then stop.
/// Several can hold at once, and the first in this table wins.
///
/// | reason           | stops the attempt when a checkpoint is |
/// | ---------------- | -------------------------------------- |
/// | NODE_STOPPED     | named                                  |
/// | NODE_DRAINED     | durable                                |
/// | PREEMPTED        | durable                                |
/// | TASK_REGENERATED | durable                                |
/// | RANK_STOPPED     | durable                                |
///
/// At its deadline, an eviction stops the attempt without a checkpoint.
class eviction_list {
public:
  // -- member types -----------------------------------------------------------

  using time_point = std::chrono::steady_clock::time_point;

  // -- constants --------------------------------------------------------------

  static constexpr auto no_deadline = time_point::max();

  // -- modifiers --------------------------------------------------------------

  /// Adds an eviction, or replaces its deadline.
  /// @pre `is_move(why)`, here and below.
  void add(proto::Reason why, time_point deadline);

  /// Changes the deadline of an eviction, if the list has that eviction.
  void reschedule(proto::Reason why, time_point deadline);

  /// @returns Whether the list had that eviction.
  bool withdraw(proto::Reason why);

  /// Returns an eviction whose deadline has passed, and clears that deadline,
  /// so that it is returned only once.
  std::optional<proto::Reason> take_overdue(time_point now);

  // -- properties -------------------------------------------------------------

  /// Returns the eviction that stops the attempt when it names a checkpoint.
  std::optional<proto::Reason> due_when_named() const;

  /// Returns the eviction that stops the attempt when a checkpoint is durable.
  std::optional<proto::Reason> due_when_durable() const;

  bool contains(proto::Reason why) const;

  bool empty() const;

private:
  /// The deadline for each reason, in the order of the table above; absent if
  /// the reason does not apply.
  std::array<std::optional<time_point>, 5> deadlines_;
};

} // namespace coppice
