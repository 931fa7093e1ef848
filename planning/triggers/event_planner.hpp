// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/triggers/due_run.hpp"
#include "planning/triggers/event_queue.hpp"
#include "planning/triggers/event_waiters.hpp"
#include "runtime/trigger/due_list.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// Returns the events on which a node starts a trigger by itself, including a
/// user's request to fire it.
std::vector<std::string> node_events(const proto::Trigger& x);

/// Decides which runs start because of events. Events are numbered, and each is
/// looked at once, in order; a new leader resumes after those for which
/// everything has started or is in a backlog.
class event_planner {
public:
  // -- modifiers --------------------------------------------------------------

  /// Resumes with the backlogs, and after the last event that was handled.
  void begin(const table_view& view, int64_t now);

  /// Records which events a trigger waits for.
  /// @param since Number of the last event that does not count.
  /// @param here Where the trigger starts.
  /// @param cluster_since See `DefinitionRow::cluster_since_event`.
  void set(const proto::Trigger& x, uint64_t since, const firing_place& here,
           uint64_t cluster_since = 0);

  void erase(const std::string& trigger);

  void clear() {
    awaited_.clear();
    late_.clear();
    condition_bytes_.clear();
  }

  /// Adds the runs that must start now, or some of them. Each run is open until
  /// it is settled.
  void next(const table_view& view, firing_desk& desk, int64_t now,
            trigger_plan& out);

  /// Records what became of a run.
  void settled(const due_run& x, const run_fate& fate, firing_desk& desk,
               int64_t now);

  // -- properties -------------------------------------------------------------

  /// Returns whether a trigger that starts here waits for an event.
  bool is_awaited(const std::string& event) const {
    return awaited_.find(event) != nullptr;
  }

  /// Returns whether a trigger waits for an event, and accepts its sender.
  bool is_accepted(const table_view& view, const proto::Event& event) const;

  /// Returns a trigger that would take an event, and has *most* or more in its
  /// backlog; empty if there is none.
  std::string find_full(const table_view& view, const proto::Event& event,
                        uint64_t most) const;

  /// Returns whether there is something to do.
  /// @param last Number of the last event.
  bool is_due(uint64_t last, int64_t now) const;

  /// Returns the number of the event up to which everything has started, or is
  /// in a backlog once the records of the desk are durable.
  uint64_t handled() const;

private:
  /// Returns whether a node has received an event that the real cluster had
  /// before *trigger* existed.
  bool predates(const proto::Event& x, const std::string& trigger) const;

  using event_list = std::vector<event_queue::event_ptr>;

  /// Hands new events to the queues of their triggers.
  void fill_queues(const table_view& view, firing_desk& desk, int64_t now);

  /// Returns for how many plain events it counts that a trigger examines *x*.
  size_t cost_of(const std::string& trigger, const proto::Event& x) const;

  /// Returns the queue of a trigger; a new one is due at once.
  event_queue& queue_of(const std::string& trigger, int64_t now);

  /// Decides when a queue is planned next.
  void schedule(const std::string& trigger, const event_queue& x, int64_t now);

  /// Returns the events for which triggers must start, by trigger.
  std::map<std::string, event_list> take_events(const table_view& view);

  /// Returns events from before the node had the trigger's service: nobody may
  /// have started the trigger for them.
  event_list look_back(const table_view& view,
                       const std::string& trigger) const;

  event_waiters awaited_;

  /// Triggers that must look back.
  std::set<std::string> late_;

  /// Size of the conditions of each trigger of the cluster that has some.
  std::map<std::string, size_t> condition_bytes_;

  uint64_t seen_ = 0;

  /// Triggers that have yet to start for some events.
  std::map<std::string, event_queue> queues_;

  /// When to plan each queue that is not open.
  due_list turns_;

  /// By trigger; see `set`.
  std::map<std::string, uint64_t> cluster_since_;
};

} // namespace coppice
