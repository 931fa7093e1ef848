// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/backfill/followed_trigger.hpp"
#include "runtime/backfill/run_summary.hpp"
#include "runtime/trigger/schedule.hpp"

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

using keyed_run = proto::KeyedRuns::Item;

/// The options of a backfill.
struct backfill_request {
  /// Values of `-p`; they replace those of the trigger.
  flow_parameters parameters;
  /// The time range to fill, both ends included, as Unix time in seconds.
  int64_t first = 0;
  int64_t last = 0;
  /// Starts runs even for times that already have one.
  bool again = false;
};

/// An existing run for a time in the backfill's range.
struct earlier_run {
  keyed_run run;
  /// Name of a parameter whose value differs from the requested one; empty if
  /// all match.
  std::string other_parameter;
};

/// What a backfill does about one due time.
struct backfill_step {
  /// Unix time in seconds.
  int64_t due = 0;
  /// The existing run that covers this time; absent if a run must start.
  std::optional<earlier_run> earlier;
};

/// Decides which due times of a trigger need a run. An existing run covers its
/// own time. If that time is no longer in the schedule, the run covers the
/// nearest uncovered time of the same day, so changing the hour does not repeat
/// any day.
class backfill_plan {
public:
  /// @param find Finds the flow, and those that its jobs run.
  backfill_plan(followed_trigger followed, schedule times,
                backfill_request request, flow_finder find);

  /// Returns the ranges of idempotency keys whose runs must be passed to `add`.
  std::vector<proto::KeyRange> key_ranges() const;

  /// Records an earlier run, unless it was for an event or of another flow.
  result<> add(const keyed_run& x);

  /// Passes each step to *fun*, oldest first, until it returns false.
  void for_each_step(const std::function<bool(backfill_step)>& fun) const;

  /// Returns the request that starts the run for a due time.
  /// @returns `invalid_argument` if a parameter is missing or unknown.
  result<proto::StartFlowRequest> start(int64_t due) const;

  /// Compares the parameters of a run with those for the time *due*.
  result<earlier_run> compare(const keyed_run& x, int64_t due) const;

  const time_zone& zone() const {
    return times_.zone();
  }

private:
  /// A local wall-clock time, as it appears in idempotency keys.
  struct clock_time {
    int64_t local = 0;
    /// The time occurred for the second time, after clocks were set back.
    bool is_repeated = false;

    auto operator<=>(const clock_time&) const = default;
  };

  result<wanted_parameters> parameters_at(int64_t due) const;

  /// Returns the steps of the whole day that has the due time *due*.
  std::vector<backfill_step> steps_of_day(int64_t due) const;

  followed_trigger followed_;

  schedule times_;

  backfill_request request_;

  flow_finder find_;

  /// The run that counts for each time.
  std::map<clock_time, earlier_run> runs_;

  std::set<std::string> used_keys_;
};

} // namespace coppice
