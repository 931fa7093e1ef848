// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/event_queue.hpp"

#include "planning/triggers/event_relay.hpp"
#include "runtime/event/event_data.hpp"
#include "runtime/event/failed_events.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/members/event_scope.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/trigger/event_condition.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/rows/backlog_rows.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/rows/trust_rows.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Number of tries to wait after an obstacle clears before backlogged events
/// are repeated, so that the nodes can begin to follow events.
constexpr int relay_delay_tries = 3;

proto::BacklogChange backlog_change(const std::string& trigger, uint64_t event,
                                    proto::BacklogChange::Step step) {
  proto::BacklogChange out;
  out.set_trigger(trigger);
  out.set_event(event);
  out.set_step(step);
  return out;
}

} // namespace

bool is_wanted(const proto::Schedule& rules, const proto::Event& event) {
  if (event_name(event).starts_with(fired_prefix)
      || event.name().starts_with(repeated_event_prefix))
    return true;
  if (std::find(rules.on().begin(), rules.on().end(), event_name(event))
        == rules.on().end()
      || has_wider_event(rules, event.name()))
    return false;
  auto data = event_data(event);
  return std::all_of(rules.when().begin(), rules.when().end(),
                     [&](auto& text) { return holds_for_event(text, data); });
}

bool is_too_late(const proto::Schedule& rules, const proto::Event& event,
                 int64_t now) {
  auto within = to_milliseconds(rules.within()).count() / 1'000;
  return within > 0 && now - event.at_ms() / 1'000 > within;
}

struct event_queue::turn {
  const table_view& view;
  firing_desk& desk;
  trigger_plan& out;
  int64_t now;
  flow_cache flows;
  /// After a refusal, only one run is sent, to test whether starts work again.
  bool is_probe;
  /// Absent if the trigger was removed.
  std::optional<proto::Trigger> trigger{};
  proto::PersonRow owner{};
  /// Number of the last event that arrived under an earlier schedule.
  uint64_t since_event = 0;
  /// Why the trigger cannot start runs at the moment; empty if it can.
  std::string obstacle{};

  /// Returns whether the events can be dropped here: the trigger was removed,
  /// or its service has moved to a node that reads the past events itself.
  bool is_void() const {
    return !trigger
           || (!desk.here.node.empty() && !starts_at(desk.here, *trigger));
  }

  /// Returns why the trigger does not want an event any more; null if it does.
  const char* why_unwanted(const proto::Event& event) const {
    if (!may_start(event, product_of_flow(trigger->name()), owner))
      return "the trigger's new owner takes no events from this sender";
    if (event.number() <= since_event && !is_wanted(trigger->schedule(), event))
      return "'on' or 'when' was changed while its event waited";
    if (is_too_late(trigger->schedule(), event, now))
      return "its event waited for longer than 'within'";
    return nullptr;
  }
};

// -- modifiers ----------------------------------------------------------------

void event_queue::set_aside(const table_view& view, firing_desk& desk) {
  if (!is_stuck_ && get_backlog_size(view, trigger_) == 0)
    return;
  may_have_backlog_ = true;
  for (auto& [number, event] : std::exchange(fresh_, {}))
    desk.records.add(
      backlog_change(trigger_, number, proto::BacklogChange::WAITS));
}

void event_queue::plan(const table_view& view, firing_desk& desk, int64_t now,
                       trigger_plan& out) {
  turn x{
    view, desk, out, now, flow_cache{view}, std::exchange(is_stuck_, false)};
  auto row = get_trigger(view, trigger_);
  if (row) {
    x.trigger = trigger_in(*row);
    x.since_event = row->since_event();
    x.owner = get_person(view, row->owner());
    x.obstacle = desk.find_obstacle(view, *x.trigger);
  }
  may_have_backlog_ = get_backlog_size(view, trigger_) > 0;
  is_paused_ = is_stuck_ = !x.is_void() && row->paused();
  if (is_paused_)
    return;
  auto goes_on = true;
  for_each_in_backlog(view, trigger_, [&](auto& event) {
    return goes_on = take(x, event, true);
  });
  for (auto i = fresh_.begin(); goes_on && i != fresh_.end();) {
    auto event = (i++)->second; // `take` may erase it.
    goes_on = take(x, *event, false);
  }
  if (is_stuck_ && !x.obstacle.empty())
    desk.troubles.waits(trigger_, x.obstacle, now);
  else if ((goes_on || is_stuck_) && !is_open())
    desk.troubles.goes_on(trigger_);
}

bool event_queue::take(turn& x, const proto::Event& event, bool is_backlogged) {
  if (x.out.is_full())
    return false;
  auto due = event.at_ms() / 1'000;
  // Nodes have their own event numbers, but the key uses the cluster's number.
  auto which
    = x.desk.here.node.empty() ? std::to_string(event.number()) : event.key();
  due_run run{
    trigger_, {}, event_key(trigger_, due, which), due, event.number()};
  run.is_backlogged = is_backlogged;
  run.late_s = x.now - due;
  if (x.is_void()) {
    // There is nothing to add to the history.
  } else if (!starts_at(x.desk.here, *x.trigger)) {
    return relay(x, event, run);
  } else if (auto* why = x.why_unwanted(event)) {
    x.desk.give_up(run, proto::SKIPPED, why);
  } else if (!x.obstacle.empty()) {
    is_stuck_ = true;
    return false;
  } else if (auto made = make_run(*x.trigger, x.flows, event_data(event), run);
             !made) {
    x.desk.give_up(run, proto::FAILED, made.error().message);
  } else {
    auto fits = x.out.add(std::move(run));
    open_ += fits ? 1 : 0;
    return fits && !x.is_probe;
  }
  x.out.count_step();
  remove(run, false, x.desk);
  return true;
}

bool event_queue::relay(turn& x, const proto::Event& event,
                        const due_run& run) {
  // Unwanted events are recorded by the nodes themselves.
  if (!x.why_unwanted(event)) {
    tries_since_obstacle_
      = x.obstacle.empty()
          ? std::min(tries_since_obstacle_, relay_delay_tries) + 1
          : 0;
    is_stuck_
      = tries_since_obstacle_ <= (run.is_backlogged ? relay_delay_tries : 0);
    if (is_stuck_)
      return false;
    if (run.is_backlogged)
      x.desk.records.add(repeat_event(trigger_, event));
  }
  x.out.count_step();
  remove(run, false, x.desk);
  return true;
}

void event_queue::settled(const due_run& x, const run_fate& fate,
                          firing_desk& desk) {
  --open_;
  if (fate.what == run_fate::refused)
    is_stuck_ = true;
  else
    remove(x, fate.what == run_fate::started, desk);
  if (!is_open() && !is_stuck_)
    desk.troubles.goes_on(trigger_);
}

void event_queue::remove(const due_run& x, bool has_started,
                         firing_desk& desk) {
  // The event may have moved to the backlog since its run was planned.
  if (fresh_.erase(x.event) == 0 || x.is_backlogged)
    desk.records.add(backlog_change(trigger_, x.event,
                                    has_started
                                      ? proto::BacklogChange::STARTED
                                      : proto::BacklogChange::DROPPED));
}

} // namespace coppice
