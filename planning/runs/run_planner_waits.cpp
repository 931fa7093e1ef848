// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the planner that handles runs which have not begun: they wait for
// other runs of their flow or trigger, or for a node.

#include "planning/runs/run_planner.hpp"
#include "runtime/text/duration.hpp"
#include "storage/rows/run_progress.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Maximum number of runs of a trigger that wait for each other.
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
  if (run.overlap != proto::OVERLAP_ALLOW)
    run.places.push_back({"@" + x.trigger(), 1});
  if (x.flow().runs() > 0)
    run.places.push_back({x.flow().name(), x.flow().runs()});
}

bool run_planner::has_places(const task_id& id, const live_run& run) const {
  return std::ranges::all_of(run.places,
                             [&](auto& x) { return places_.has_place(x, id); });
}

bool run_planner::take_places(const task_id& id, live_run& run) {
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
  for (auto& x : run.places) {
    places_.enqueue_run(x, id);
    // Which runs have begun is known only once all have been read.
    if (has_begun || (unread_.empty() && places_.next(x) == id))
      places_.take(x, id);
    if (!places_.has_place(x, id))
      break;
  }
  if (unread_.empty())
    wake_next(run);
  return has_places(id, run);
}

void run_planner::step_aside(const task_id& id, const live_run& run) {
  for (auto& x : run.places)
    places_.step_aside(x, id);
  wake_next(run);
}

void run_planner::leave_places(const task_id& id, live_run& run) {
  for (auto& x : run.places)
    places_.leave(x, id);
  wake_next(run);
  run.places.clear();
}

void run_planner::wake_next(const live_run& run) {
  for (auto& x : run.places)
    if (auto first = places_.next(x))
      enqueue(*first, runs_[*first]);
}

// -- waits --------------------------------------------------------------------

void run_planner::plan_wait(const table_view& view, const task_id& id,
                            live_run& run, run_plan& out) {
  if (!unread_.empty())
    return;
  if (run.row.cancel_requested())
    run.is_dropped = true;
  else if (!run.is_dropped && !run.is_held)
    overlap(id, run, out);
  if (run.is_dropped) {
    step_aside(id, run);
    plan_end(view, id, run);
  } else if (records_waits_ && run.start == start_deadline_state::late) {
    out.late.push_back(id);
  } else if (records_waits_ && run.row.job().queued_ms() == 0) {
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
  auto is_surplus = places_.count_without_place(trigger) > max_queued
                    && *others.rbegin() == id;
  run.is_dropped = run.overlap == proto::OVERLAP_SKIP
                   || run.start == start_deadline_state::late || is_surplus;
  if (run.is_dropped || run.overlap != proto::OVERLAP_REPLACE)
    return;
  for (auto& other : others)
    if (other < id && !runs_[other].row.cancel_requested()
        && out.replaced.size() < limits_.batch.items)
      out.replaced.push_back(other);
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
  // The proposal to mark this run as queued, or to cancel the run that it
  // replaces, may have been lost.
  auto is_unrecorded = records_waits_ && run.row.job().queued_ms() == 0;
  if ((is_unrecorded || run.overlap == proto::OVERLAP_REPLACE)
      && !run.is_dropped && !has_places(id, run))
    enqueue(id, run);
}

} // namespace coppice
