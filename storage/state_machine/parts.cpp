// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What distributed jobs and runs of flows have in common: their parts are tasks
// of their own, and the row of the job or run counts them.

#include "storage/old_formats.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace coppice::state_machine {

namespace {

/// Returns whether a job that was skipped for this reason counts as done.
bool is_well(proto::Reason x) {
  return x == proto::NOT_NEEDED || x == proto::LEFT_OUT;
}

/// Notifies the leader that a job with turns can take more of them.
void request_piece_turns(context ctx, const task_id& id,
                         const proto::TaskRow& row) {
  tell_run(ctx, job_of(id, row), id.sequence);
}

} // namespace

proto::TaskRow* find_whole(context ctx, const task_id& id,
                           const proto::TaskRow& row) {
  if (row.parent() == 0)
    return nullptr;
  auto& jobs = ctx.effects.jobs;
  auto parent = job_of(id, row);
  auto known = jobs.find(parent);
  if (known == jobs.end()) {
    auto found = get_task(ctx.view, parent);
    if (!found || !found->has_job())
      return nullptr;
    known = jobs.emplace(parent, std::move(*found)).first;
  }
  // A job that started from scratch has other pieces by now.
  auto is_part = parts_of(parent, known->second).contains(id);
  return is_part ? &known->second : nullptr;
}

void count_part(context ctx, const task_id& id, const proto::TaskRow& row,
                bool enters) {
  auto* parent = find_whole(ctx, id, row);
  if (!parent)
    return;
  auto& job = *parent->mutable_job();
  auto counted = [enters](uint32_t n) { return enters ? n + 1 : n - 1; };
  auto is_of_this_round = row.round() == parent->attempt();
  if (job.has_turns())
    job.set_piece_changes(job.piece_changes() + 1);
  switch (row.state()) {
    case proto::WAITING:
      if (job.has_turns() && !enters && job.waiting() == few_waiting)
        request_piece_turns(ctx, job_of(id, row), *parent);
      return job.set_waiting(counted(job.waiting()));
    case proto::LEASED:
      return job.set_leased(counted(job.leased()));
    case proto::SUCCEEDED:
      if (row.reason() == proto::REUSED)
        job.set_reused(counted(job.reused()));
      return job.set_succeeded(counted(job.succeeded()));
    case proto::SKIPPED:
      if (is_well(row.reason()))
        job.set_skipped(counted(job.skipped()));
      else if (is_of_this_round)
        job.set_blocked(counted(job.blocked()));
      return;
    case proto::CANCELLED:
      if (!job.flow())
        return;
      [[fallthrough]];
    case proto::FAILED:
    case proto::TIMED_OUT:
      if (is_of_this_round)
        job.set_failed(counted(job.failed()));
      return;
    default:
      return;
  }
}

bool is_held(context ctx, const task_id& id, const proto::TaskRow& row) {
  auto at = id;
  auto* x = &row;
  while (auto* above = find_whole(ctx, at, *x)) {
    if (above->paused() || holds_parts_back(*above))
      return true;
    at = job_of(at, *x);
    x = above;
  }
  return false;
}

void begin_round(context ctx, const task_id& id, proto::TaskRow& row,
                 bool all) {
  auto& x = *row.mutable_job();
  x.set_failed(0);
  x.clear_first_failed();
  x.clear_outputs();
  x.set_blocked(0);
  if (x.has_turns()) {
    x.clear_digests();
    row.clear_warning();
    request_piece_turns(ctx, id, row);
  }
  if (x.flow()) {
    x.set_only(false);
    x.set_cancel_now(false);
    put_listed(ctx.view, task_list::runs, id);
    tell_run(ctx, id);
  } else {
    x.set_closed(!all);
    x.set_reviewed(all ? 0 : x.pieces());
  }
  row.set_cancel_requested(false);
  // Its parts take places in the pools, not the job or run itself.
  if (row.pooled())
    erase_listed(ctx.view, task_list::pooled, id);
  start_attempt(ctx, id, row, 0, 0);
}

proto::TaskRow new_part(context ctx, const task_id& whole_id,
                        const proto::TaskRow& whole) {
  auto& job = whole.job();
  auto has_own_ids = job.first() != 0;
  proto::TaskRow out;
  out.set_parent(whole_id.sequence);
  out.set_in_run(job.flow());
  out.set_owner(whole.owner());
  out.set_submitted_ms(has_own_ids ? job.given_ms() : whole.submitted_ms());
  out.set_submitted_shift_ms(has_own_ids ? job.given_shift_ms()
                                         : whole.submitted_shift_ms());
  // Before this format, some replicas would number the attempts differently.
  if (get_format(ctx.view) >= flows_format) {
    out.set_numbered_after(whole.numbered_after());
    out.set_skipped(whole.numbered_after());
  }
  return out;
}

proto::Attempt ending_round(context ctx, const proto::TaskRow& row) {
  proto::Attempt x;
  x.set_number(row.attempt());
  x.set_leased_ms(row.leased_ms() + ctx.date_ms - ctx.now_ms);
  x.set_started_ms(x.leased_ms());
  x.set_ended_ms(ctx.date_ms);
  return x;
}

void place_again(context ctx, const task_id& id, proto::TaskRow& row) {
  auto due = due_if_resumed(ctx, row);
  leave_waiting(ctx, id, row);
  // The total clock starts over with the next attempt.
  row.set_first_leased_ms(row.always() ? ctx.now_ms : 0);
  enter_waiting(ctx, id, row, due);
  announce_queue(ctx, id, row);
}

void hold_parts(context ctx, const task_id& id) {
  auto whole = ctx.effects.jobs.at(id);
  if (whole.job().has_turns())
    request_piece_turns(ctx, id, whole);
  if (!whole.job().flow()) {
    for (auto& piece : waiting_pieces(ctx, id, whole))
      if (auto row = get_task(ctx.view, piece)) {
        place_again(ctx, piece, *row);
        put_task(ctx.view, piece, *row);
      }
    return;
  }
  tell_run(ctx, id);
  auto jobs = parts_of(id, whole);
  for (uint32_t i = 0; i < jobs.count; ++i) {
    auto job = jobs.at(i);
    auto row = load_task(ctx, job);
    if (!row || has_ended(row->state()))
      continue;
    if (row->state() == proto::WAITING)
      place_again(ctx, job, *row);
    store_task(ctx, job, *row);
    if (row->has_job() && row->state() == proto::LEASED)
      hold_parts(ctx, job);
  }
}

void continue_wholes(context ctx) {
  auto& jobs = ctx.effects.jobs;
  // Start at the end: parts have higher ids than the whole, and change it.
  while (!jobs.empty()) {
    auto last = std::prev(jobs.end());
    auto& [id, row] = *last;
    if (row.state() == proto::LEASED && !row.job().flow())
      continue_job(ctx, id, row);
    put_task(ctx.view, id, row);
    jobs.erase(last);
  }
}

} // namespace coppice::state_machine
