// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the planner that handles runs which have not begun: they wait for
// other runs of their flow or trigger, or for a node.

#include "planning/runs/run_planner.hpp"
#include "runtime/text/duration.hpp"
#include "storage/rows/run_progress.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Number of waiting runs of a trigger beyond which it skips its due times. The
/// run of an event always waits.
constexpr size_t max_queued = 100;

/// Returns the time since a run was submitted. The date counts too, because
/// state time stands still while the cluster is down.
int64_t age_of_run(const proto::TaskRow& x, const group_time& now) {
  return std::max(now.state_ms, now.date_ms - x.submitted_shift_ms())
         - x.submitted_ms();
}

} // namespace

// -- places -------------------------------------------------------------------

void run_planner::set_places(const proto::FlowRun& x, live_run& run) {
  run.overlap = x.trigger().empty() ? proto::OVERLAP_ALLOW : x.overlap();
  run.within_ms = to_milliseconds(x.within()).count();
  run.has_event = !x.event().empty();
  run.places = run_places::limits_of(
    run.overlap == proto::OVERLAP_ALLOW ? "" : x.trigger(),
    {x.flow().name(), x.flow().runs()});
}

bool run_planner::has_places(const task_id& id, const live_run& run) const {
  return std::ranges::all_of(run.places,
                             [&](auto& x) { return places_.has_place(x, id); });
}

bool run_planner::take_places(const table_view& view, const task_id& id,
                              live_run& run) {
  auto is_informed = std::exchange(run.is_informed, false);
  auto& row = run.row;
  auto is_queued = row.job().queued_ms() != 0;
  auto has_begun = !is_queued && run.graph && run.graph->has_begun();
  if (has_begun)
    run.is_dropped = false;
  // A job decision that is still unanswered may yet begin the run.
  auto is_admitted = has_places(id, run) && (!is_queued || run.unanswered > 0);
  if (run.is_dropped || (is_queued && row.cancel_requested())
      || (run.is_held && !has_begun && !is_admitted)) {
    step_aside(id, run);
    return false;
  }
  if (has_places(id, run))
    return true;
  if (!has_begun && has_moved(view, id)
      && !count_foreign_runs(id, run, is_informed))
    return false;
  for (auto& x : run.places) {
    places_.enqueue_run(x, id);
    // Which runs have begun is known only once all have been read.
    if (has_begun || (unread_.empty() && places_.next(x) == id))
      places_.take(x, id);
    if (!places_.has_place(x, id))
      break;
  }
  if (unread_.empty())
    wake_next(run.places);
  return has_places(id, run);
}

bool run_planner::count_foreign_runs(const task_id& id, live_run& run,
                                     bool is_informed) {
  if (!is_informed) {
    places_.enqueue_run(run.places.front(), id);
    foreign_.ask_for(id);
    return false;
  }
  foreign_.withdraw(id);
  // Another shard cannot see which of its places a queued run already has.
  for (auto& x : run.places)
    places_.step_aside(x, id);
  places_.enqueue_run(run.places.front(), id);
  // A retried run may be older than a run that another shard is just starting,
  // and still shows as queued. So it queues first, and then asks again.
  auto is_retried = run.row.attempt() > 1 && run.row.job().queued_ms() == 0;
  return !is_retried || !foreign_.has_any(id.product);
}

void run_planner::query_answered(const table_view& view, uint32_t product,
                                 const proto::Reply& reply) {
  auto update = foreign_.answered(view, product, reply, places_);
  for (const auto& id : update.informed)
    if (auto run = runs_.find(id); run != runs_.end()) {
      run->second.is_informed = true;
      enqueue(id, run->second);
    }
  wake_next(update.limits);
}

void run_planner::step_aside(const task_id& id, const live_run& run) {
  for (auto& x : run.places)
    places_.step_aside(x, id);
  wake_next(run.places);
}

void run_planner::leave_places(const task_id& id, live_run& run) {
  for (auto& x : run.places)
    places_.leave(x, id);
  foreign_.withdraw(id);
  wake_next(run.places);
  run.places.clear();
}

void run_planner::wake_next(const std::vector<run_places::limit>& limits) {
  for (const auto& x : limits)
    if (auto first = places_.next(x))
      if (auto run = runs_.find(*first); run != runs_.end())
        enqueue(*first, run->second);
}

// -- waits --------------------------------------------------------------------

void run_planner::plan_wait(const table_view& view, const task_id& id,
                            live_run& run, run_plan& out) {
  if (!unread_.empty())
    return;
  auto is_asking = foreign_.is_asking(id);
  if (run.row.cancel_requested())
    run.is_dropped = true;
  else if (!run.is_dropped && !run.is_held && !is_asking)
    overlap(id, run, out);
  if (run.is_dropped) {
    step_aside(id, run);
    plan_end(view, id, run);
  } else if (run.start == start_deadline_state::late) {
    out.late.push_back(id);
  } else if (run.row.job().queued_ms() == 0 && !is_asking) {
    auto& item = *out.queued.add_items();
    item.mutable_id()->set_product(id.product);
    item.mutable_id()->set_binding(id.binding);
    item.mutable_id()->set_sequence(id.sequence);
    item.set_round(run.row.attempt());
  }
}

void run_planner::overlap(const task_id& id, live_run& run, run_plan& out) {
  // The policy does not apply to a retried run, which always waits.
  if (run.overlap == proto::OVERLAP_ALLOW || run.row.attempt() > 1
      || places_.has_place(run.places.front(), id))
    return;
  auto& trigger = run.places.front();
  auto& others = places_.runs(trigger);
  auto is_surplus = !run.has_event
                    && places_.count_without_place(trigger) > max_queued
                    && *others.rbegin() == id;
  run.is_dropped = run.overlap == proto::OVERLAP_SKIP
                   || run.start == start_deadline_state::late || is_surplus;
  if (run.is_dropped || run.overlap != proto::OVERLAP_REPLACE)
    return;
  for (auto& other : others) {
    auto own = runs_.find(other);
    auto is_live = own == runs_.end() ? foreign_.is_uncancelled(other)
                                      : !own->second.row.cancel_requested();
    auto& to = own == runs_.end() ? out.replaced_elsewhere : out.replaced;
    if (other < id && is_live && to.size() < limits_.batch.items)
      to.push_back(other);
  }
}

void run_planner::check_within(const table_view& view, const task_id& id,
                               live_run& run, const group_time& now) {
  auto is_due = run.start == start_deadline_state::open && run.within_ms > 0
                && age_of_run(run.row, now) >= run.within_ms;
  if (is_due || run.start == start_deadline_state::late)
    run.start = has_yet_to_start(view, id, run.row)
                  ? start_deadline_state::late
                  : start_deadline_state::settled;
}

void run_planner::check_wait(const table_view& view, const task_id& id,
                             live_run& run, const group_time& now) {
  auto was_late = run.start == start_deadline_state::late;
  check_within(view, id, run, now);
  if (was_late || run.start == start_deadline_state::late)
    enqueue(id, run);
  if (run.is_dropped || has_places(id, run))
    return;
  foreign_.poll(id);
  // See `count_foreign_runs`.
  if (run.row.attempt() > 1 && places_.next(run.places.front()) == id)
    enqueue(id, run);
  // The proposal to mark this run as queued, or to cancel the run that it
  // replaces, may have been lost.
  if (run.row.job().queued_ms() == 0 || run.overlap == proto::OVERLAP_REPLACE)
    enqueue(id, run);
}

} // namespace coppice
