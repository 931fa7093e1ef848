// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Rounds of runs: in each one the leader decides on all jobs that are not up to
// date. Users begin the next one when they want jobs to run again.

#include "storage/old_formats.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/state_machine/piece_turns.hpp"
#include "storage/state_machine/work_turns.hpp"

#include <utility>
#include <vector>

namespace coppice::state_machine {

namespace {

/// Returns whether *row* is an active distributed job or run that only waits
/// for nodes, and can be taken back without losing work or a user's request.
bool is_idle_whole(context ctx, const task_id& id, const proto::TaskRow& row) {
  if (!row.has_job() || row.state() != proto::LEASED || row.paused()
      || row.cancel_requested())
    return false;
  if (!row.job().flow())
    return row.job().leased() == 0;
  auto jobs = parts_of(id, row);
  for (uint32_t i = 0; i < jobs.count; ++i)
    if (auto job = load_task(ctx, jobs.at(i));
        job
        && (job->paused()
            || (job->state() == proto::LEASED
                && !is_idle_whole(ctx, jobs.at(i), *job))))
      return false;
  return true;
}

void record_retried_round(context ctx, const task_id& id,
                          const proto::TaskRow& row) {
  auto x = ending_round(ctx, row);
  x.set_outcome(proto::CANCELLED);
  x.set_reason(proto::RETRY_REQUESTED);
  put_attempt(ctx.view, id, x);
}

/// Takes back the jobs of a run that wait, or whose parts all wait.
void take_back_all(context ctx, const task_id& run, const proto::TaskRow& row) {
  auto jobs = parts_of(run, row);
  auto takes_idle = ctx.effects.takes_back_idle;
  // A job that was taken back would wait for the end of the one that it
  // follows.
  auto has_active_turns = false;
  for (uint32_t i = 0;
       i < jobs.count && (takes_idle || row.job().waiting() > 0); ++i) {
    auto id = jobs.at(i);
    auto job = load_task(ctx, id);
    if (job && job->state() == proto::WAITING) {
      leave_waiting(ctx, id, *job);
      take_back(ctx, id, *job);
    } else if (job && takes_idle
               && !(has_active_turns && job->job().has_turns())
               && is_idle_whole(ctx, id, *job)) {
      // The ends of its parts change the stored row.
      store_task(ctx, id, *job);
      auto& whole = ctx.effects.jobs.at(id);
      if (whole.job().flow())
        take_back_all(ctx, id, whole);
      else
        end_waiting_pieces(ctx, id, whole, proto::RETRY_REQUESTED);
      whole.mutable_job()->clear_queued_ms();
      record_retried_round(ctx, id, whole);
      take_back(ctx, id, whole);
    } else if (job && job->job().has_turns() && job->state() == proto::LEASED) {
      has_active_turns = true;
    }
  }
}

/// Explains why a job of a run cannot be retried or left out.
std::optional<std::string> why_not(const std::optional<proto::TaskRow>& row,
                                   proto::RetryHow how) {
  auto state = row ? row->state() : proto::TASK_STATE_UNSPECIFIED;
  if (how == proto::LEAVE_OUT) {
    if (state == proto::SUCCEEDED)
      return "has succeeded already";
    if (state == proto::LEASED)
      return "is running; cancel it first";
    return std::nullopt;
  }
  if (!row)
    return "has not started yet";
  if (!has_ended(state))
    return "has not ended";
  return std::nullopt;
}

/// Explains why a piece of a job of *run* cannot run again.
std::optional<error> why_not_rerun(context ctx, const task_id& run,
                                   const task_id& piece) {
  auto row = load_task(ctx, piece);
  auto* job = row && is_piece(*row) ? find_whole(ctx, piece, *row) : nullptr;
  if (!job || job_of(job_of(piece, *row), *job) != run)
    return error{ec::conflict,
                 "task " + to_string(piece) + " has not started yet"};
  return why_not_retried(ctx, piece, true);
}

/// Makes a piece run again when its job continues.
void rerun_piece(context ctx, const task_id& piece) {
  auto row = load_task(ctx, piece);
  auto* job = row ? find_whole(ctx, piece, *row) : nullptr;
  if (!job || !has_ended(row->state())) // It was named twice.
    return;
  start_over(ctx, piece, *row);
  if (job->job().has_turns()) {
    request_turn(ctx, piece, *row);
  } else if (job->state() == proto::LEASED) {
    queue_again(ctx, piece, *row);
    announce_queue(ctx, piece, *row);
  }
  if (has_ended(job->state()) && job->wish() == proto::NO_WISH)
    request_rerun(ctx, job_of(piece, *row), *job, proto::GO_ON);
}

/// Records that a user has left a job out.
void leave_out(context ctx, const task_id& run, uint32_t place,
               uint32_t round) {
  auto& above = ctx.effects.jobs.at(run);
  decided_job job{parts_of(run, above).at(place), {}};
  if (auto known = load_task(ctx, job.id)) {
    job.row = std::move(*known);
    change_state(ctx, job.id, job.row, proto::TASK_STATE_UNSPECIFIED);
  } else {
    job.row = new_part(ctx, run, above);
  }
  job.row.set_round(round);
  job.row.clear_wish();
  skip_part(ctx, job.id, job.row, proto::LEFT_OUT);
}

} // namespace

void request_rerun(context ctx, const task_id& id, proto::TaskRow& row,
                   proto::JobWish how) {
  row.set_wish(how);
  hold_dependants(ctx, id);
}

void start_over(context ctx, const task_id& id, proto::TaskRow& row) {
  drop_checkpoints(ctx, id, row);
  if (row.has_work())
    row.set_wish(proto::ANEW);
  // Not by `end_task`: no dependant may start, and no cancel is counted.
  if (row.state() == proto::SUCCEEDED) {
    if (row.has_work())
      forget_success(ctx, id, row);
    count_part(ctx, id, row, false);
    row.set_state(proto::CANCELLED);
    row.set_reason(proto::RETRY_REQUESTED);
    put_listed(ctx.view, task_list::failed_pieces, id);
    hold_dependants(ctx, id);
  }
  store_task(ctx, id, row);
}

void take_back(context ctx, const task_id& id, proto::TaskRow& row) {
  end_task(ctx, id, row, proto::CANCELLED, proto::RETRY_REQUESTED);
  // It still starts from scratch if a job before it runs again.
  row.set_wish(get_format(ctx.view) >= changes_format ? proto::GO_ON
                                                      : proto::ANEW);
  store_task(ctx, id, row);
}

bool is_overtaken(context ctx, const task_id& id, const proto::TaskRow& row) {
  auto* run = row.in_run() ? find_whole(ctx, id, row) : nullptr;
  return run && run->attempt() != row.round();
}

uint32_t begin_next_round(context ctx, const task_id& run, bool only) {
  auto row = load_task(ctx, run);
  if (!row)
    return 0;
  if (row->in_run()) {
    begin_next_round(ctx, job_of(run, *row), only);
    row = load_task(ctx, run);
    if (has_ended(row->state())) {
      // The run above decides when this one has its turn.
      request_rerun(ctx, run, *row, proto::GO_ON);
      store_task(ctx, run, *row);
      return last_number(*row) + 1;
    }
  }
  if (row->state() == proto::LEASED) {
    store_task(ctx, run, *row);
    take_back_all(ctx, run, ctx.effects.jobs.at(run));
    row = load_task(ctx, run);
    record_retried_round(ctx, run, *row);
  }
  row->set_tries(0);
  row->set_first_leased_ms(0);
  row->set_reason(proto::RETRY_REQUESTED);
  begin_round(ctx, run, *row, true);
  row->mutable_job()->set_only(only);
  store_task(ctx, run, *row);
  return row->attempt();
}

void retry_jobs(context ctx, const proto::RetryCommand& command,
                proto::RetryOutcome::Item& out) {
  auto run = to_id(command.ids(0));
  auto above = load_task(ctx, run);
  if (!above || !above->job().flow())
    return set_error(*out.mutable_error(), ec::not_found,
                     "task " + to_string(run) + " is not a run of a flow");
  if (above->state() == proto::WAITING)
    return set_error(*out.mutable_error(), ec::conflict,
                     "task " + to_string(run) + " has not started yet");
  auto jobs = parts_of(run, *above);
  for (auto place : command.jobs()) {
    auto why = place < jobs.count
                 ? why_not(load_task(ctx, jobs.at(place)), command.how())
                 : std::optional<std::string>{"does not exist"};
    if (why)
      return set_error(*out.mutable_error(), ec::conflict,
                       "task " + to_string(jobs.at(place)) + " " + *why);
  }
  for (auto& piece : command.pieces())
    if (auto why = why_not_rerun(ctx, run, to_id(piece)))
      return set_error(*out.mutable_error(), why->code, why->message);
  for (auto& piece : command.pieces())
    rerun_piece(ctx, to_id(piece));
  auto only = command.how() == proto::ONLY_THESE;
  if (command.how() != proto::LEAVE_OUT)
    for (auto place : command.jobs()) {
      auto row = load_task(ctx, jobs.at(place));
      request_rerun(ctx, jobs.at(place), *row, proto::ANEW);
      store_task(ctx, jobs.at(place), *row);
    }
  auto round = begin_next_round(ctx, run, only);
  if (command.how() == proto::LEAVE_OUT)
    for (auto place : command.jobs())
      leave_out(ctx, run, place, round);
}

} // namespace coppice::state_machine
