// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/triggers/due_run.hpp"
#include "planning/triggers/firing_records.hpp"
#include "runtime/calendar/time_zones.hpp"
#include "runtime/trigger/trigger_troubles.hpp"

#include <string>

namespace coppice {

/// Returns the last run of a trigger whose due time has passed without a run.
proto::LastRun missed_run(const proto::Trigger& x, int64_t due,
                          const std::string& why);

/// The state that the planners of scheduled and event-driven firings share.
struct firing_desk {
  /// Name of this node, for messages.
  std::string node;
  firing_records records;
  firing_place here{};
  trigger_troubles troubles{};

  /// Returns why a trigger can start nothing at the moment; empty if it can.
  std::string find_obstacle(const table_view& view,
                            const proto::Trigger& x) const;

  /// Records in the trigger's history that a firing will never start.
  /// @param state FAILED, or SKIPPED if it is not wanted any more.
  void give_up(const due_run& x, proto::TaskState state,
               const std::string& why);

  /// Records that a trigger's latest due time has passed without a run.
  void missed(const proto::Trigger& x, int64_t due, const time_zone& zone);

  /// Records a past due time of a trigger that nodes start as missed, if no
  /// node can have started it. A later report of a run replaces the record.
  void check_nodes(const table_view& view, const proto::Trigger& x, int64_t due,
                   const time_zone& zone);

  /// Records a failed start of a run: a refusal as a wait of its trigger, and a
  /// permanent failure in the trigger's history.
  void settled(const due_run& x, const run_fate& fate, int64_t now);
};

} // namespace coppice
