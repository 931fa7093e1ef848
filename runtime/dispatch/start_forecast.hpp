// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/pool_limit.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// What the rule for waiting means for one queued task.
struct start_forecast {
  /// A pool that does not admit the task.
  std::optional<pool_limit> pool;
  /// That pool, or else a cap, has enough free, but it is reserved for an
  /// earlier task.
  bool yields_quota = false;
  /// If the task is first in line: the node on which it is certain to fit
  /// first. For a gang, several that are separated by commas.
  std::string node;
  /// The task has a reservation on that node.
  bool is_reserved = false;
  /// Time until it fits there, if the time limits of running tasks show that.
  std::optional<std::chrono::milliseconds> starts_in;
  /// The longest time limit with which the task would start at once.
  std::optional<std::chrono::seconds> passing_limit;
};

/// Tells users when a task starts, in sentences without full stops.
/// @param is_command Whether the task can have an `--attempt-timeout`.
/// @relates start_forecast
std::vector<std::string> describe_start(const start_forecast& x,
                                        bool is_command);

} // namespace coppice
