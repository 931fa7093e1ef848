// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/schedule.pb.h"
#include "runtime/trigger/schedule.hpp"
#include "tests/simulation/os/fibers.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace coppice::sim {

/// A trigger as one request of its user has left it.
struct trigger_state {
  /// Absent while the trigger does not exist.
  std::optional<proto::Schedule> rules;
  /// The due times of *rules*, without the days of its calendar.
  schedule times;
  /// Counts the edits. The trigger's commands have it as an argument.
  uint32_t version = 0;
  bool is_paused = false;
  /// The request has dropped the backlog.
  bool discards = false;
  /// The request has taken effect at some time between these two.
  duration sent_at{0};
  duration acknowledged_at{0};
};

/// An event that the cluster has accepted.
struct emitted_event {
  std::string name;
  /// Whether it meets the `when` of a trigger that has one.
  bool is_urgent = false;
  /// The index of the trigger's state at that time.
  size_t state = 0;
};

/// The range of the errors of the managers' clocks.
struct clock_errors {
  duration min{0};
  duration max{0};
};

/// What the history of a trigger means for one due time or event.
struct expected_run {
  /// Absent if there must be no run.
  std::optional<uint32_t> min_version;
  /// A run must start unless the user changes the trigger again.
  bool is_required = false;
  /// The trigger's `within` excludes the run if the managers are late.
  bool may_expire = false;
};

/// Everything that a user has done to one trigger, one request at a time.
struct trigger_history {
  /// @param due Counted from the start of the simulation.
  expected_run expect(std::chrono::seconds due) const;

  expected_run expect(const emitted_event& x) const;

  /// PRODUCT/NAME.
  std::string name;
  clock_errors clocks;
  std::vector<trigger_state> states{1};
  /// The data of each event has its index.
  std::vector<emitted_event> events;
};

} // namespace coppice::sim
