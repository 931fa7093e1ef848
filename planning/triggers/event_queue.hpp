// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/triggers/firing_desk.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace coppice {

/// The events for which one trigger has yet to start a run, in order. They
/// normally stay in memory, and move to the trigger's backlog in the tables
/// when the trigger has to wait.
class event_queue {
public:
  using event_ptr = std::shared_ptr<const proto::Event>;

  explicit event_queue(std::string trigger) : trigger_(std::move(trigger)) {
    // nop
  }

  // -- modifiers --------------------------------------------------------------

  void add(const event_ptr& x) {
    fresh_.emplace(x->number(), x);
  }

  /// Moves the events from memory to the backlog if the trigger is behind.
  void set_aside(const table_view& view, firing_desk& desk);

  /// Adds runs for the first events.
  /// @pre `!is_open()`, and all earlier records of this queue are in the
  ///      tables.
  void plan(const table_view& view, firing_desk& desk, int64_t now,
            trigger_plan& out);

  /// Records the outcome of starting a run that `plan` has added.
  void settled(const due_run& x, const run_fate& fate, firing_desk& desk);

  // -- properties -------------------------------------------------------------

  /// Returns whether any planned run still awaits the outcome of its start.
  bool is_open() const {
    return open_ > 0;
  }

  /// Returns whether the last try met an obstacle, a refusal or a pause.
  bool is_stuck() const {
    return is_stuck_;
  }

  /// Returns whether the trigger was paused at the last try.
  bool is_paused() const {
    return is_paused_;
  }

  bool is_empty() const {
    return fresh_.empty() && !may_have_backlog_ && !is_open();
  }

  /// Returns the events that are in memory and not in the backlog, by number.
  const std::map<uint64_t, event_ptr>& fresh() const {
    return fresh_;
  }

private:
  /// The state of one call of `plan`.
  struct turn;

  /// Plans a run for an event, or gives it up.
  /// @returns Whether to continue with the next event.
  bool take(turn& x, const proto::Event& event, bool is_backlogged);

  /// Like `take`, but on the cluster's leader for a trigger whose runs are
  /// started by nodes: repeats a backlogged event for those nodes.
  bool relay(turn& x, const proto::Event& event, const due_run& run);

  void remove(const due_run& x, bool has_started, firing_desk& desk);

  std::string trigger_;

  /// The events that are in memory and not in the backlog, by number.
  std::map<uint64_t, event_ptr> fresh_;

  /// Number of planned runs whose outcome is not known yet.
  size_t open_ = 0;

  bool is_stuck_ = false;

  bool is_paused_ = false;

  bool may_have_backlog_ = true;

  /// Number of tries since `relay` last met an obstacle.
  int tries_since_obstacle_ = 0;
};

/// Returns whether an event is too old for a trigger with these rules.
bool is_too_late(const proto::Schedule& rules, const proto::Event& event,
                 int64_t now);

/// Returns whether a trigger with these rules starts for an event.
bool is_wanted(const proto::Schedule& rules, const proto::Event& event);

} // namespace coppice
