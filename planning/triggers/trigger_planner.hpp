// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/triggers/event_planner.hpp"
#include "proto/command.pb.h"
#include "runtime/error.hpp"
#include "runtime/trigger/due_list.hpp"
#include "runtime/trigger/schedule.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/tables/table_view.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// Decides which runs triggers start. Everything it knows comes from the tables
/// of the cluster group. A new leader continues from the time up to which the
/// last one recorded that everything had started. Whatever has started since
/// then has the same idempotency key, so trying it again does no harm.
///
/// Times are Unix time in seconds by the leader's clock, which users can set.
/// If it is set forward, whatever was due in between is late; if it is set
/// back, times that come again already have their keys.
class trigger_planner {
public:
  /// @param node Name of this node, for messages.
  /// @param limit Applies to each plan, and to each command of `records`.
  explicit trigger_planner(std::string node = {}, batch_limit limit = {})
    : limit_(limit),
      desk_{std::move(node), firing_records{limit}} {
    // nop
  }

  // -- modifiers --------------------------------------------------------------

  /// Forgets all triggers, which `load` must read again. Open runs may then be
  /// planned once more.
  void restart();

  /// Sets the place whose triggers it starts, if that is not the cluster as a
  /// whole. Restarts if the services there have changed.
  void stand_at(firing_place here);

  /// Records the time. Restarts if the clock was set back noticeably.
  void observe(int64_t now);

  /// Reads some triggers; repeat it until all are loaded.
  void load(const table_view& view, int64_t now);

  /// Reads a trigger again after a user has changed it, as a new leader would.
  void changed(const table_view& view, const std::string& name, int64_t now);

  /// Returns the runs that must start now, or some of them. Each run is open
  /// until it is settled.
  /// The plan is empty unless all triggers are loaded and `records` is empty.
  trigger_plan next(const table_view& view, int64_t now);

  /// Records what became of a run.
  void settled(const due_run& x, const run_fate& fate, int64_t now);

  /// Returns what must be written to the log before anything more is planned.
  firing_records& records() {
    return desk_.records;
  }

  trigger_troubles& troubles() {
    return desk_.troubles;
  }

  /// Adds a firing to the troubles if it has failed to start, and no user has
  /// changed its trigger or flow since.
  void note_failure(const table_view& view, const proto::NodeFiring& x);

  // -- properties -------------------------------------------------------------

  /// Returns whether all triggers have been read.
  bool is_loaded() const {
    return !next_kind_;
  }

  /// Returns when the next run must start.
  std::optional<int64_t> wake() const;

  /// Returns the command that tells the next leader where to continue; none
  /// unless all triggers are loaded and `records` is empty.
  std::optional<proto::DefinitionCommand> progress(int64_t now) const;

  const trigger_troubles& troubles() const {
    return desk_.troubles;
  }

  /// Returns the first due time that a trigger has yet to start, if it is late.
  std::optional<int64_t> owed_since(const std::string& name) const;

  /// Returns the times of a schedule since its last edit, and those that the
  /// edit has carried over.
  result<schedule> due_times(const table_view& view,
                             const proto::DefinitionRow& row,
                             int64_t now) const;

  /// Returns the time up to which the tables show that a trigger has fired.
  int64_t handled_until(const table_view& view, const proto::DefinitionRow& row,
                        int64_t now) const;

  /// Returns the last due times up to *until* whose runs may not have started.
  std::vector<int64_t> unstarted(const table_view& view,
                                 const proto::DefinitionRow& row, int64_t until,
                                 size_t max_times) const;

  const due_list& triggers() const {
    return triggers_;
  }

  const event_planner& events() const {
    return events_;
  }

  /// Returns whether a trigger that nodes start waits for an event.
  bool is_awaited_by_nodes(const std::string& event) const {
    return of_nodes_.find(event) != nullptr;
  }

  /// Returns the triggers of services that this node does not have.
  const std::set<std::string>& absent() const {
    return absent_;
  }

  /// Returns the triggers that are paused.
  const std::set<std::string>& paused() const {
    return paused_;
  }

private:
  /// Runs planned for a trigger.
  struct flight {
    /// First due time that has not started.
    int64_t first = 0;
    /// See `delay_of`.
    int64_t delay = 0;
    /// Due times whose runs are not settled.
    std::set<int64_t> open{};
    /// Due times that did not fit into a plan yet, the earliest last.
    std::vector<int64_t> rest{};
    bool refused = false;
    /// When the trigger is due after all of them.
    due_list::entry after{};
  };

  void set(const table_view& view, const proto::DefinitionRow& row,
           int64_t now);

  /// Returns how long after a due time the planner handles it.
  int64_t delay_here(const proto::Trigger& x) const;

  /// Checks that nodes could start the last due time of their trigger.
  void watch(const table_view& view, const proto::DefinitionRow& row,
             int64_t now);

  void plan_times(const table_view& view, int64_t now, trigger_plan& out);

  /// Adds runs for the next times of a flight.
  void add_runs(const table_view& view, const proto::Trigger& trigger,
                const time_zone& zone, int64_t now, flight& x,
                trigger_plan& out);

  void plan(const table_view& view, const std::string& name, int64_t now,
            trigger_plan& out);

  /// Decides how a trigger goes on once none of its runs is open.
  void land(const std::string& name, int64_t now);

  batch_limit limit_;

  firing_desk desk_;

  /// Times and events take turns to go first, so neither starves the other.
  bool events_first_ = false;

  due_list triggers_;

  event_planner events_;

  /// Events that triggers of nodes wait for; only in the cluster.
  event_waiters of_nodes_;

  /// Triggers of services that are not here; only at a node.
  std::set<std::string> absent_;

  std::set<std::string> paused_;

  /// Triggers with runs that have not started.
  std::map<std::string, flight> owed_;

  /// Where `load` continues: after this name of this kind.
  std::optional<definition_kind> next_kind_ = definition_kind::trigger;

  std::string last_name_;

  /// Latest time observed.
  int64_t latest_ = 0;

  /// The progress in the tables when a trigger was last read.
  int64_t recorded_ = 0;
};

/// @param node Name of this node, which may lack a time zone.
result<schedule> schedule_of(const table_view& view, const proto::Trigger& x,
                             const std::string& node);

/// Returns the date from which an edit applies: *now_ms*, unless a former
/// leader whose clock was a little ahead has handled later times.
int64_t edit_time_ms(const table_view& view, int64_t now_ms);

/// Returns the times for which a trigger must start runs now.
/// @param first First time that was not handled.
std::vector<int64_t> times_to_start(const schedule& x,
                                    const proto::Schedule& rules, int64_t first,
                                    int64_t now);

} // namespace coppice
