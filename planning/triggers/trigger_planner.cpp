// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/trigger_planner.hpp"

#include "planning/calendar_scope.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Rows read by one call of `load`, limited to keep read transactions short.
constexpr size_t load_rows = 1'000;

/// If the clock is set back by at most this much, the planner waits for it to
/// catch up instead of restarting.
constexpr int64_t small_step_s = 10;

due_list::entry make_due_entry(std::optional<int64_t> due, int64_t delay) {
  return due ? due_list::entry{*due, *due + delay} : due_list::entry{};
}

/// Returns whether a date from the tables came from a clock that was wrong, and
/// not just a little ahead.
bool is_far_ahead(int64_t ms, int64_t now) {
  return ms / 1'000 > now + small_step_s;
}

/// Converts a date from the tables to seconds. One from a wrong clock is
/// ignored. The last minute is then checked again, in case the former leader
/// died in it; idempotency keys prevent duplicate runs.
int64_t known_time(int64_t ms, int64_t now) {
  return is_far_ahead(ms, now) ? now - late_after_s : ms / 1'000;
}

} // namespace

result<schedule> schedule_of(const table_view& view, const proto::Trigger& x,
                             const std::string& node) {
  COPPICE_TRY(expect_zones(x.schedule(), "node " + node));
  std::map<std::string, std::optional<proto::Calendar>> known;
  return schedule::make(
    x.schedule(), [&](const std::string& name) -> const proto::Calendar* {
      auto& found = known[name] = find_calendar(view, x, name);
      return found ? &*found : nullptr;
    });
}

std::vector<int64_t> times_to_start(const schedule& x,
                                    const proto::Schedule& rules, int64_t first,
                                    int64_t now) {
  auto within = to_milliseconds(rules.within()).count() / 1'000;
  auto earliest = within > 0 ? std::max(first, now - within) : first;
  auto fresh
    = x.last(std::max(earliest, now - late_after_s) - 1, now, max_late_runs);
  auto max_runs = rules.missed() == proto::MISSED_ALL    ? max_late_runs
                  : rules.missed() == proto::MISSED_ONCE ? size_t{fresh.empty()}
                                                         : size_t{0};
  auto out = x.last(earliest - 1, now - late_after_s - 1, max_runs);
  out.insert(out.end(), fresh.begin(), fresh.end());
  return out;
}

int64_t edit_time_ms(const table_view& view, int64_t now_ms) {
  auto handled = get_handled(view);
  return is_far_ahead(handled, now_ms / 1'000) ? now_ms
                                               : std::max(handled, now_ms);
}

// -- modifiers ----------------------------------------------------------------

void trigger_planner::restart() {
  triggers_.clear();
  events_.clear();
  of_nodes_.clear();
  absent_.clear();
  paused_.clear();
  for (auto& [name, x] : owed_)
    desk_.troubles.goes_on(name);
  owed_.clear();
  next_kind_ = definition_kind::trigger;
  last_name_.clear();
}

void trigger_planner::stand_at(firing_place here) {
  auto before = std::exchange(desk_.here, std::move(here));
  if (before.services != desk_.here.services)
    restart();
}

void trigger_planner::observe(int64_t now) {
  if (now < latest_ - small_step_s) {
    restart();
    latest_ = now;
  }
  latest_ = std::max(now, latest_);
}

void trigger_planner::load(const table_view& view, int64_t now) {
  if (!next_kind_)
    return;
  if (next_kind_ == definition_kind::trigger && last_name_.empty())
    events_.begin(view, now);
  recorded_ = known_time(get_handled(view), now);
  size_t rows = 0;
  auto kind = *next_kind_;
  for_each_definition(view, kind, last_name_, [&](auto& row) {
    last_name_ = kind == definition_kind::flow ? row.flow().name()
                                               : row.trigger().name();
    set(view, row, now);
    for (auto& firing : get_firings(view, last_name_)) {
      note_failure(view, firing);
      ++rows;
    }
    return ++rows < load_rows;
  });
  if (rows >= load_rows)
    return;
  last_name_.clear();
  next_kind_ = kind == definition_kind::trigger
                 ? std::optional{definition_kind::flow}
                 : std::nullopt;
}

void trigger_planner::changed(const table_view& view, const std::string& name,
                              int64_t now) {
  triggers_.erase(name);
  events_.erase(name);
  of_nodes_.erase(name);
  absent_.erase(name);
  paused_.erase(name);
  owed_.erase(name);
  desk_.troubles.changed(name);
  recorded_ = known_time(get_handled(view), now);
  if (auto row = get_trigger(view, name))
    set(view, *row, now);
}

void trigger_planner::set(const table_view& view,
                          const proto::DefinitionRow& row, int64_t now) {
  if (!row.has_trigger() && !row.flow().has_trigger())
    return;
  auto trigger = trigger_in(row);
  auto is_here = starts_at(desk_.here, trigger);
  if (!is_here && desk_.here.node.empty())
    of_nodes_.set(trigger.name(), node_events(trigger), row.since_event());
  if (!is_here && !desk_.here.node.empty() && !service_of(trigger).empty())
    absent_.insert(trigger.name());
  if (row.paused())
    paused_.insert(trigger.name());
  // The cluster keeps the events of a pause, also for the triggers of nodes.
  if (desk_.here.node.empty() || (is_here && !row.paused()))
    events_.set(trigger, row.since_event(), desk_.here,
                row.cluster_since_event());
  if (row.paused() || (!is_here && !desk_.here.node.empty()))
    return triggers_.set(trigger.name(), {});
  auto times = due_times(view, row, now);
  auto delay = delay_here(trigger);
  auto after = handled_until(view, row, now);
  // With an invalid schedule any time may be due. The next plan reports the
  // error.
  if (!times)
    return triggers_.set(trigger.name(),
                         {after + 1, std::min(now, after + 1 + delay)});
  triggers_.set(trigger.name(),
                make_due_entry(times.value().next(after), delay));
}

result<schedule> trigger_planner::due_times(const table_view& view,
                                            const proto::DefinitionRow& row,
                                            int64_t now) const {
  auto out = schedule_of(view, trigger_in(row), desk_.node);
  if (out && !is_far_ahead(row.since_ms(), now))
    out.value().begin_after(row.since_ms() / 1'000,
                            {row.carried_s().begin(), row.carried_s().end()});
  return out;
}

int64_t trigger_planner::delay_here(const proto::Trigger& x) const {
  return delay_of(x) + (starts_at(desk_.here, x) ? 0 : late_after_s);
}

int64_t trigger_planner::handled_until(const table_view& view,
                                       const proto::DefinitionRow& row,
                                       int64_t now) const {
  auto trigger = trigger_in(row);
  auto out = known_time(row.since_ms(), now);
  if (!row.carried_s().empty())
    out = std::min(out, row.carried_s(0) - 1);
  auto handled = known_time(get_handled(view), now);
  // Progress from before an edit says nothing about the new schedule.
  auto is_outdated
    = handled <= row.edited_ms() / 1'000 && !is_far_ahead(row.edited_ms(), now);
  // Only the cluster knows whether runs have started that were due before the
  // service moved to this node.
  auto has_moved = !desk_.here.node.empty() && !service_of(trigger).empty();
  return is_outdated || has_moved
           ? out
           : std::max(out, handled - delay_here(trigger));
}

void trigger_planner::note_failure(const table_view& view,
                                   const proto::NodeFiring& x) {
  auto row
    = has_failed_to_start(x) ? get_trigger(view, x.trigger()) : std::nullopt;
  if (!row || row->paused())
    return;
  auto name = trigger_in(*row).flow();
  auto flow = get_definition(view, definition_kind::flow, name);
  if (x.changed_ms() >= std::max(
        {row->changed_ms(), row->since_ms(), flow ? flow->changed_ms() : 0}))
    desk_.troubles.failed(x, name);
}

trigger_plan trigger_planner::next(const table_view& view, int64_t now) {
  trigger_plan out{limit_};
  if (!is_loaded() || !desk_.records.empty())
    return out;
  events_first_ = !events_first_;
  if (events_first_)
    events_.next(view, desk_, now, out);
  plan_times(view, now, out);
  if (!events_first_)
    events_.next(view, desk_, now, out);
  return out;
}

void trigger_planner::plan_times(const table_view& view, int64_t now,
                                 trigger_plan& out) {
  while (!out.is_full()) {
    auto first = triggers_.first();
    if (!first || first->first > now)
      break;
    auto before = out.runs.size();
    plan(view, first->second, now, out);
    if (out.runs.size() == before)
      out.count_step();
  }
}

void trigger_planner::plan(const table_view& view, const std::string& name,
                           int64_t now, trigger_plan& out) {
  auto row = get_trigger(view, name);
  if (!row || row->paused())
    return changed(view, name, now);
  auto trigger = trigger_in(*row);
  if (!starts_at(desk_.here, trigger))
    return watch(view, *row, now);
  auto& x
    = owed_
        .try_emplace(name, flight{triggers_.find(name)->due, delay_of(trigger)})
        .first->second;
  triggers_.set(name, {});
  auto obstacle = desk_.find_obstacle(view, trigger);
  auto times = obstacle.empty() ? due_times(view, *row, now)
                                : error{ec::conflict, obstacle};
  x.refused = !times;
  if (!times) {
    desk_.troubles.waits(name, times.error().message, now);
    return land(name, now);
  }
  if (x.rest.empty()) {
    auto until = now - x.delay;
    x.rest = times_to_start(times.value(), trigger.schedule(), x.first, until);
    std::reverse(x.rest.begin(), x.rest.end());
    if (x.rest.empty())
      for (auto due : times.value().last(x.first - 1, until, 1))
        desk_.missed(trigger, due, times.value().zone());
    x.after = make_due_entry(times.value().next(std::max(until, x.first - 1)),
                             x.delay);
  }
  add_runs(view, trigger, times.value().zone(), now, x, out);
  if (x.open.empty())
    land(name, now);
}

void trigger_planner::watch(const table_view& view,
                            const proto::DefinitionRow& row, int64_t now) {
  auto trigger = trigger_in(row);
  auto times = due_times(view, row, now);
  if (!times)
    return triggers_.set(trigger.name(), {});
  auto delay = delay_here(trigger);
  auto after = triggers_.find(trigger.name())->due - 1;
  for (auto due : times.value().last(after, now - delay, 1))
    desk_.check_nodes(view, trigger, due, times.value().zone());
  triggers_.set(trigger.name(),
                make_due_entry(times.value().next(now - delay), delay));
}

void trigger_planner::add_runs(const table_view& view,
                               const proto::Trigger& trigger,
                               const time_zone& zone, int64_t now, flight& x,
                               trigger_plan& out) {
  flow_cache flows{view};
  for (; !x.rest.empty() && !out.is_full(); x.rest.pop_back()) {
    auto due = x.rest.back();
    due_run run{trigger.name(), {}, firing_key(trigger.name(), due, zone), due};
    run.late_s = now - x.delay - due;
    if (auto made = make_run(trigger, flows, {}, run); !made) {
      desk_.give_up(run, proto::FAILED, made.error().message);
      out.count_step();
    } else if (out.add(std::move(run))) {
      x.open.insert(due);
    } else {
      return;
    }
  }
}

void trigger_planner::settled(const due_run& x, const run_fate& fate,
                              int64_t now) {
  if (x.event != 0) {
    desk_.settled(x, fate, now);
    return events_.settled(x, fate, desk_, now);
  }
  auto found = owed_.find(x.trigger);
  if (found == owed_.end() || found->second.open.erase(x.due) == 0)
    return; // A user has changed the trigger, so it is planned again.
  desk_.settled(x, fate, now);
  found->second.refused |= fate.what == run_fate::refused;
  if (found->second.open.empty())
    land(x.trigger, now);
}

void trigger_planner::land(const std::string& name, int64_t now) {
  auto& x = owed_.at(name);
  if (x.refused) {
    x.rest.clear(); // `missed` decides again at the next try.
    return triggers_.set(name, {x.first, now + retry_pause_s});
  }
  desk_.troubles.goes_on(name);
  if (!x.rest.empty()) {
    x.first = x.rest.back();
    return triggers_.set(name, {x.first, now});
  }
  triggers_.set(name, x.after);
  owed_.erase(name);
}

// -- properties ---------------------------------------------------------------

std::optional<int64_t> trigger_planner::wake() const {
  auto first = triggers_.first();
  return first ? std::optional{first->first} : std::nullopt;
}

std::optional<int64_t>
trigger_planner::owed_since(const std::string& name) const {
  auto x = owed_.find(name);
  return x == owed_.end() ? std::nullopt : std::optional{x->second.first};
}

std::vector<int64_t> trigger_planner::unstarted(const table_view& view,
                                                const proto::DefinitionRow& row,
                                                int64_t until,
                                                size_t max_times) const {
  auto name = trigger_in(row).name();
  auto times = due_times(view, row, until);
  if (!times || row.paused())
    return {};
  auto* known = triggers_.find(name);
  auto first = owed_since(name).value_or(
    known ? known->due : handled_until(view, row, until) + 1);
  return times.value().last(first - 1, until, max_times);
}

std::optional<proto::DefinitionCommand>
trigger_planner::progress(int64_t now) const {
  if (!is_loaded() || !desk_.records.empty())
    return std::nullopt;
  auto handled = std::min(now, wake().value_or(due_list::never) - 1);
  for (auto& [name, x] : owed_)
    handled = std::min(handled, x.first + x.delay - 1);
  proto::DefinitionCommand out;
  // An edit can make a trigger late, but undoes nothing that has started.
  out.set_handled_ms(std::max(handled, recorded_) * 1'000);
  out.set_handled_event(events_.handled());
  return out;
}

} // namespace coppice
