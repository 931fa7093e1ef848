// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Runs of flows: the leader decides what becomes of each job. These rules hold
// whatever it proposes, even if that arrives twice or late.

#include "storage/old_formats.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/work_rows.hpp"
#include "storage/state_machine/commands.hpp"

#include <utility>

namespace coppice::state_machine {

namespace {

/// Returns whether a run may decide on its jobs as *turn* says.
bool is_open(context ctx, const task_id& run, const proto::TaskRow& row,
             const proto::JobTurn& turn) {
  auto& job = row.job();
  if (!job.flow() || row.state() != proto::LEASED
      || row.attempt() != turn.round() || turn.job() >= job.pieces()
      || row.paused() || holds_parts_back(row) || is_held(ctx, run, row))
    return false;
  // A run that is cancelled while it waits has nothing to clean up.
  if (row.cancel_requested() && job.queued_ms() != 0)
    return false;
  auto begins = turn.skipped() == proto::REASON_UNSPECIFIED;
  return !begins || !row.cancel_requested()
         || (turn.always() && !job.cancel_now());
}

/// Erases what earlier attempts have left: the next one begins from scratch.
void forget_progress(context ctx, const task_id& id, proto::TaskRow& row) {
  if (get_format(ctx.view) >= changes_format)
    set_checkpoint_aside(ctx, id);
  drop_checkpoints(ctx, id, row);
  row.clear_warning();
  // A run keeps the ids of its jobs; a distributed job gets new pieces.
  if (row.job().flow())
    row.mutable_job()->set_anew(last_number(row) + 1);
  else
    drop_pieces(ctx, id, row);
}

} // namespace

void drop_pieces(context ctx, const task_id& id, proto::TaskRow& row) {
  if (row.job().has_turns() && row.job().begun() > 0)
    put_former_pieces(ctx.view, id, parts_of(id, row));
  row.clear_job();
}

void tell_run(context ctx, const task_id& run, uint64_t job) {
  auto& x = *ctx.effects.runs.Add();
  set_id(*x.mutable_run(), run);
  x.set_job(job);
}

std::optional<decided_job> begin_turn(context ctx, const task_id& run,
                                      const proto::JobTurn& turn) {
  auto above = load_task(ctx, run);
  if (!above || !is_open(ctx, run, *above, turn))
    return std::nullopt;
  decided_job out{parts_of(run, *above).at(turn.job()), {}};
  // The spec of this turn does not have a change that a user has made since.
  auto has_changed = [&](const task_id& id) {
    return get_change(ctx.view, id).number() > turn.changes();
  };
  if (has_changed(out.id)
      || (get_format(ctx.view) >= kept_changes_format && has_changed(run)))
    return std::nullopt;
  auto& row = out.row;
  if (auto known = load_task(ctx, out.id)) {
    if (!has_ended(known->state()) || known->round() >= turn.round()
        || (known->wish() == proto::ANEW && turn.work().has_reuse_from()))
      return std::nullopt;
    row = std::move(*known);
    out.has_unfinished_pieces = row.job().succeeded() < row.job().pieces();
    change_state(ctx, out.id, row, proto::TASK_STATE_UNSPECIFIED);
    if (turn.anew())
      forget_progress(ctx, out.id, row);
  } else {
    row = new_part(ctx, run, *above);
  }
  row.set_round(turn.round());
  row.set_always(turn.always());
  row.set_paused(turn.approve());
  row.set_reason(turn.approve() ? proto::NEEDS_APPROVAL : proto::NEW);
  row.clear_approval();
  if (turn.has_approval()) {
    *row.mutable_approval() = turn.approval();
    if (auto time = std::min(turn.approval().due_ms(), max_time_ms); time > 0)
      row.mutable_approval()->set_due_ms(ctx.now_ms + time);
  }
  forget_tries(row);
  // The total clock of a job that always runs starts now: the run has to end.
  row.set_first_leased_ms(turn.always() ? ctx.now_ms : 0);
  row.set_cancel_requested(false);
  row.clear_wish();
  if (turn.has_notes())
    *row.mutable_notes() = turn.notes();
  else
    row.clear_notes();
  // A reservation is valid in one round.
  if (row.has_job())
    row.mutable_job()->clear_reserved();
  touch(ctx, row);
  if (above->job().queued_ms() != 0) {
    end_wait(ctx, *find_whole(ctx, out.id, row));
    tell_run(ctx, run, out.id.sequence);
  }
  return out;
}

void skip_part(context ctx, const task_id& id, proto::TaskRow& row,
               proto::Reason why, const proto::TaskError& problem) {
  // The reason decides how it is counted.
  row.set_reason(why);
  if (why != proto::BAD_INPUT) {
    end_task(ctx, id, row, proto::SKIPPED, why);
    return store_task(ctx, id, row);
  }
  row.set_attempt(last_number(row) + 1);
  row.set_leased_ms(ctx.now_ms);
  auto x = ending_round(ctx, row);
  x.set_outcome(proto::FAILED);
  x.set_reason(proto::BAD_INPUT);
  *x.mutable_error() = problem;
  put_attempt(ctx.view, id, x);
  end_task(ctx, id, row, proto::FAILED, proto::BAD_INPUT);
  store_task(ctx, id, row);
}

bool end_run(context ctx, const task_id& id, proto::TaskRow& row,
             const proto::FinishCommand::Item& item) {
  auto& job = row.job();
  if (job.waiting() + job.leased() > 0 || !has_ended(item.outcome()))
    return false;
  auto x = ending_round(ctx, row);
  x.set_outcome(item.outcome());
  x.set_reason(item.reason());
  if (item.has_error())
    *x.mutable_error() = item.error();
  x.set_result(item.result());
  if (get_format(ctx.view) >= scripts_format)
    x.set_result_lost(item.result_lost());
  if (item.has_cause() && get_format(ctx.view) >= causes_format)
    *x.mutable_cause() = item.cause();
  put_attempt(ctx.view, id, x);
  row.set_tries(row.tries() + 1);
  row.mutable_job()->clear_queued_ms();
  if (item.again() && !row.cancel_requested())
    begin_round(ctx, id, row, true);
  else
    end_task(ctx, id, row, item.outcome(), item.reason());
  store_task(ctx, id, row);
  return true;
}

namespace {

void add_range(proto::CancelOutcome::Item& out, const task_id& first,
               uint32_t count) {
  auto& x = *out.add_stopping();
  set_id(*x.mutable_first(), first);
  x.set_count(count);
}

/// Cancels a job of a run that has not ended.
void cancel_part(context ctx, const task_id& id, proto::TaskRow row, bool now,
                 proto::Reason why, proto::CancelOutcome::Item& out) {
  if (row.state() == proto::WAITING) {
    leave_waiting(ctx, id, row);
    end_task(ctx, id, row, proto::CANCELLED,
             why == proto::TOO_LATE ? why : proto::CANCEL_REQUESTED);
    return store_task(ctx, id, row);
  }
  if (row.job().flow()) {
    store_task(ctx, id, row);
    return cancel_run(ctx, id, now, why, out);
  }
  if (row.has_job()) {
    store_task(ctx, id, row);
    cancel_job(ctx, id);
    auto pieces = parts_of(id, row);
    return add_range(out, pieces.first, pieces.count);
  }
  row.set_cancel_requested(true);
  row.set_paused(false);
  touch(ctx, row);
  store_task(ctx, id, row);
  add_leases_to_stop(id, row, out);
}

} // namespace

void cancel_run(context ctx, const task_id& id, bool now, proto::Reason why,
                proto::CancelOutcome::Item& out) {
  auto& row = ctx.effects.jobs.at(id);
  // Only a stronger cancel changes anything a second time.
  if (row.cancel_requested() && (!now || row.job().cancel_now()))
    return;
  auto was_held = row.paused() || holds_parts_back(row);
  row.set_paused(false);
  row.set_cancel_requested(true);
  row.set_reason(why);
  row.mutable_job()->set_cancel_now(now);
  touch(ctx, row);
  tell_run(ctx, id);
  auto jobs = parts_of(id, row);
  for (uint32_t i = 0; i < jobs.count; ++i) {
    auto job = load_task(ctx, jobs.at(i));
    if (job && !has_ended(job->state()) && (now || !job->always()))
      cancel_part(ctx, jobs.at(i), std::move(*job), now, why, out);
  }
  if (was_held)
    hold_parts(ctx, id);
}

} // namespace coppice::state_machine
