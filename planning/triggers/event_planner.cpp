// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/triggers/event_planner.hpp"

#include "planning/triggers/event_relay.hpp"
#include "runtime/event/event_data.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/members/event_scope.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/rows/backlog_rows.hpp"
#include "storage/rows/definition_tables.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/rows/trust_rows.hpp"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Approximate limit on the events read in one batch. An event counts once for
/// each trigger that waits for it.
constexpr size_t max_events_per_batch = 1'000;

int64_t seconds_of(const proto::Event& x) {
  return x.at_ms() / 1'000;
}

/// Returns the events for which a trigger starts a run. On a node, the `missed`
/// policy decides about late events, unless they have waited in the backlog.
std::vector<event_queue::event_ptr>
choose(const proto::Schedule& rules, const firing_place& here,
       std::vector<event_queue::event_ptr> xs, int64_t now) {
  std::erase_if(xs, [&](auto& x) { return !is_wanted(rules, *x); });
  if (here.node.empty())
    return xs;
  std::erase_if(xs, [&](auto& x) { return is_too_late(rules, *x, now); });
  std::vector<event_queue::event_ptr> late;
  std::vector<event_queue::event_ptr> out;
  for (auto& x : xs) {
    auto has_waited = x->name().starts_with(repeated_event_prefix);
    (now - seconds_of(*x) > late_after_s && !has_waited ? late : out)
      .push_back(x);
  }
  auto max_runs = rules.missed() == proto::MISSED_ALL    ? max_late_runs
                  : rules.missed() == proto::MISSED_ONCE ? size_t{out.empty()}
                                                         : size_t{0};
  auto first
    = late.end() - static_cast<ptrdiff_t>(std::min(max_runs, late.size()));
  out.insert(out.begin(), first, late.end());
  return out;
}

/// Returns whether a trigger takes an event that it waits for. While it is
/// paused, it takes only emitted events: the cluster's own would be stale by
/// the time of the resume, and a full backlog could not refuse them. It takes
/// none while its owner is revoked.
bool takes_event(const table_view& view, const proto::DefinitionRow& row,
                 const proto::PersonRow& owner, const proto::Event& x) {
  const auto& name
    = row.has_trigger() ? row.trigger().name() : row.flow().name();
  if (!may_start(x, product_of_flow(name), owner))
    return false;
  return !row.paused()
         || (check_own_event(x.name()) && !is_locked_out(view, row.owner()));
}

/// Removes the events that the trigger's history shows as handled: nodes have
/// started runs for them, or they were given up. A new leader or a restore
/// replays such events.
void erase_settled(const table_view& view, const std::string& trigger,
                   std::vector<event_queue::event_ptr>& xs, int64_t now) {
  auto is_new = xs.empty() || seconds_of(*xs.front()) == now;
  auto passed = is_new ? 0 : last_passed_event(view, trigger, {});
  std::erase_if(xs, [&](auto& x) {
    auto key = event_key(trigger, seconds_of(*x), first_number(*x));
    return x->number() <= passed || !get_firings(view, trigger, key).empty();
  });
}

} // namespace

std::vector<std::string> node_events(const proto::Trigger& x) {
  auto& on = x.schedule().on();
  std::vector<std::string> out{on.begin(), on.end()};
  out.push_back(std::string{fired_prefix} + x.name());
  out.push_back(std::string{repeated_event_prefix} + x.name());
  return out;
}

// -- modifiers ----------------------------------------------------------------

void event_planner::begin(const table_view& view, int64_t now) {
  seen_ = std::max(seen_, get_count(view, definition_count::handled_event));
  for (auto& trigger : get_backlogged(view))
    queue_of(trigger, now);
  // The clock may have been set back, or a trigger resumed.
  for (auto& [trigger, queue] : queues_)
    if (!queue.is_open())
      turns_.set(trigger, {now, now});
}

void event_planner::set(const proto::Trigger& x, uint64_t since,
                        const firing_place& here, uint64_t cluster_since) {
  if (cluster_since != 0)
    cluster_since_[x.name()] = cluster_since;
  auto& on = x.schedule().on();
  awaited_.set(x.name(),
               here.node.empty()
                 ? std::vector<std::string>{on.begin(), on.end()}
                 : node_events(x),
               since);
  if (!here.node.empty() && !service_of(x).empty())
    late_.insert(x.name());
  if (here.node.empty() && !x.schedule().when().empty())
    condition_bytes_[x.name()] = x.schedule().ByteSizeLong();
}

bool event_planner::predates(const proto::Event& x,
                             const std::string& trigger) const {
  auto since = cluster_since_.find(trigger);
  // The cluster repeats only events that the trigger has been waiting with.
  if (since == cluster_since_.end()
      || x.name().starts_with(repeated_event_prefix))
    return false;
  auto number = static_cast<uint64_t>(leading_c_integer(x.key()));
  return number != 0 && number <= since->second;
}

void event_planner::erase(const std::string& trigger) {
  late_.erase(trigger);
  cluster_since_.erase(trigger);
  condition_bytes_.erase(trigger);
  awaited_.erase(trigger);
  // The trigger's queue must see this change before a later change hides it.
  if (turns_.find(trigger))
    turns_.set(trigger, {0, 0});
}

void event_planner::next(const table_view& view, firing_desk& desk, int64_t now,
                         trigger_plan& out) {
  fill_queues(view, desk, now);
  // Each queue is planned at most once, because planning it again requires this
  // plan's records to be in the tables.
  std::vector<std::string> planned;
  for (auto first = turns_.first();
       first && first->first <= now && !out.is_full(); first = turns_.first()) {
    auto& trigger = first->second;
    turns_.erase(trigger);
    auto& queue = queues_.at(trigger);
    queue.plan(view, desk, now, out);
    if (!queue.is_open())
      out.count_step();
    if (queue.is_empty())
      queues_.erase(trigger);
    else
      planned.push_back(trigger);
  }
  for (auto& trigger : planned)
    schedule(trigger, queues_.at(trigger), now);
  for (auto& [trigger, queue] : queues_)
    if (!queue.fresh().empty())
      queue.set_aside(view, desk);
}

void event_planner::fill_queues(const table_view& view, firing_desk& desk,
                                int64_t now) {
  size_t ready = 0;
  for (auto& [trigger, queue] : queues_)
    ready += queue.is_stuck() || queue.is_open() ? 0 : queue.fresh().size();
  if (ready >= max_events_per_batch)
    return;
  for (auto& [trigger, events] : take_events(view)) {
    if (desk.here.node.empty())
      erase_settled(view, trigger, events, now);
    auto row = get_trigger(view, trigger);
    if (!row)
      continue;
    auto owner = get_person(view, row->owner());
    for (auto& event :
         choose(trigger_in(*row).schedule(), desk.here, events, now))
      if (takes_event(view, *row, owner, *event))
        queue_of(trigger, now).add(event);
  }
}

size_t event_planner::cost_of(const std::string& trigger,
                              const proto::Event& x) const {
  constexpr size_t plain_bytes = 256;
  auto own = condition_bytes_.find(trigger);
  if (own == condition_bytes_.end())
    return 1;
  return (1 + own->second / plain_bytes) * (1 + x.data().size() / plain_bytes);
}

event_queue& event_planner::queue_of(const std::string& trigger, int64_t now) {
  auto [found, is_new] = queues_.try_emplace(trigger, trigger);
  if (is_new)
    schedule(trigger, found->second, now);
  return found->second;
}

void event_planner::schedule(const std::string& trigger, const event_queue& x,
                             int64_t now) {
  if (x.is_paused())
    turns_.set(trigger, {}); // Until the trigger changes.
  else if (!x.is_open())
    turns_.set(trigger, {now, x.is_stuck() ? now + retry_pause_s : now});
}

std::map<std::string, event_planner::event_list>
event_planner::take_events(const table_view& view) {
  std::map<std::string, event_list> out;
  for (auto& trigger : std::exchange(late_, {}))
    out[trigger] = look_back(view, trigger);
  size_t count = 0;
  for_each_event(view, seen_, [&](auto& x) {
    seen_ = x.number();
    auto* found = awaited_.find(event_name(x));
    if (!found)
      return true;
    auto shared = std::make_shared<const proto::Event>(x);
    for (auto& [trigger, since] : *found)
      if (x.number() > since && !predates(x, trigger)) {
        out[trigger].push_back(shared);
        count += cost_of(trigger, x);
      }
    return count < max_events_per_batch;
  });
  // A restore leaves a gap after the last row.
  if (count < max_events_per_batch)
    seen_ = std::max(seen_, get_node_list_head(view).last_event);
  return out;
}

event_planner::event_list
event_planner::look_back(const table_view& view,
                         const std::string& trigger) const {
  event_list out;
  auto row = get_trigger(view, trigger);
  if (!row)
    return out;
  for_each_event(view, row->since_event(), [&](auto& x) {
    auto* found = awaited_.find(event_name(x));
    if (x.number() <= seen_ && found && found->contains(trigger)
        && !predates(x, trigger))
      out.push_back(std::make_shared<const proto::Event>(x));
    return x.number() < seen_;
  });
  return out;
}

void event_planner::settled(const due_run& x, const run_fate& fate,
                            firing_desk& desk, int64_t now) {
  auto found = queues_.find(x.trigger);
  if (found == queues_.end() || !found->second.is_open())
    return;
  found->second.settled(x, fate, desk);
  if (found->second.is_empty())
    queues_.erase(found);
  else
    schedule(x.trigger, found->second, now);
}

// -- properties ---------------------------------------------------------------

bool event_planner::is_accepted(const table_view& view,
                                const proto::Event& event) const {
  const auto* found = awaited_.find(event.name());
  auto accepts = [&](auto& x) {
    auto row = get_trigger(view, x.first);
    return row
           && may_start(event, product_of_flow(x.first),
                        get_person(view, row->owner()));
  };
  return found && std::ranges::any_of(*found, accepts);
}

std::string event_planner::find_full(const table_view& view,
                                     const proto::Event& event,
                                     uint64_t most) const {
  const auto* found = awaited_.find(event.name());
  if (!found)
    return {};
  for (const auto& [trigger, since] : *found) {
    auto is_full
      = queues_.contains(trigger) && get_backlog_size(view, trigger) >= most;
    if (auto row = is_full ? get_trigger(view, trigger) : std::nullopt;
        row && is_wanted(trigger_in(*row).schedule(), event)
        && takes_event(view, *row, get_person(view, row->owner()), event))
      return trigger;
  }
  return {};
}

bool event_planner::is_due(uint64_t last, int64_t now) const {
  auto first = turns_.first();
  return last > seen_ || !late_.empty() || (first && first->first <= now);
}

uint64_t event_planner::handled() const {
  auto out = seen_;
  for (auto& [trigger, queue] : queues_)
    if (!queue.fresh().empty())
      out = std::min(out, queue.fresh().begin()->first - 1);
  return out;
}

} // namespace coppice
