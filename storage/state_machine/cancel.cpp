// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/private_env.hpp"
#include "runtime/spec/spec_check.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/text/message_text.hpp"
#include "runtime/text/utf8.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/approval_rows.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/gang_rows.hpp"
#include "storage/rows/run_progress.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/state_machine/piece_turns.hpp"

#include <optional>
#include <utility>

namespace coppice::state_machine {

namespace {

void set_unknown(context ctx, proto::Error& to, const task_id& id) {
  if (ctx.effects.undecided_pieces.contains(id))
    return set_error(to, ec::conflict,
                     "task " + to_string(id)
                       + " has not been queued yet; name its whole job, or "
                         "try again later");
  auto why = no_such_task(id);
  set_error(to, why.code, std::move(why.message));
}

void mark(context ctx, const task_id& id, proto::TaskRow& row,
          proto::CancelOutcome::Item& out) {
  if (!row.cancel_requested()) {
    row.set_cancel_requested(true);
    row.set_paused(false);
    touch(ctx, row);
    store_task(ctx, id, row);
  }
  if (auto node = get_node(ctx.view, row.node()))
    out.set_node(node->name());
  out.set_attempt(row.attempt());
  if (is_in_gang(row))
    add_leases_to_stop(id, row, out);
  out.set_state(row.state());
}

/// @param why See `CancelCommand`.
void cancel(context ctx, const task_id& id, bool now, proto::Reason why,
            proto::CancelOutcome::Item& out) {
  auto row = load_task(ctx, id);
  if (!row)
    return set_unknown(ctx, *out.mutable_error(), id);
  if (auto refusal = why_not_for_rank(id, *row))
    return set_error(*out.mutable_error(), refusal->code, refusal->message);
  if (row->state() == proto::LEASED && row->has_job()) {
    store_task(ctx, id, *row);
    if (row->job().flow()) {
      cancel_run(ctx, id, now, why, out);
      return out.set_state(proto::LEASED);
    }
    auto pieces = parts_of(id, *row);
    set_id(*out.add_stopping()->mutable_first(), pieces.first);
    out.mutable_stopping(0)->set_count(pieces.count);
    return out.set_state(cancel_job(ctx, id));
  }
  if (row->state() == proto::LEASED)
    return mark(ctx, id, *row, out);
  out.set_state(row->state());
  if (row->state() != proto::WAITING)
    return set_error(*out.mutable_error(), ec::conflict,
                     "task " + to_string(id) + " " + state_verb(row->state())
                       + " already " + state_name(row->state()));
  leave_waiting(ctx, id, *row);
  row->set_cancel_requested(true);
  end_task(ctx, id, *row,
           why == proto::TOTAL_TIMEOUT || why == proto::NOT_APPROVED
             ? proto::TIMED_OUT
             : proto::CANCELLED,
           why);
  store_task(ctx, id, *row);
  out.set_state(row->state());
}

/// Cancels a run that is too late, unless a node has got a job of it since the
/// leader looked.
void cancel_late(context ctx, const task_id& id,
                 proto::CancelOutcome::Item& out) {
  auto row = load_task(ctx, id);
  if (!row || !has_yet_to_start(ctx.view, id, *row))
    return set_error(*out.mutable_error(), ec::conflict,
                     "task " + to_string(id) + " does not wait for its start");
  cancel(ctx, id, true, proto::TOO_LATE, out);
}

/// Ends a job whose approval is overdue, unless somebody has decided since the
/// leader checked.
void cancel_unapproved(context ctx, const task_id& id,
                       proto::CancelOutcome::Item& out) {
  auto row = load_task(ctx, id);
  if (!row || !is_approval_overdue(*row, ctx.now_ms))
    return set_error(*out.mutable_error(), ec::conflict,
                     "the approval of task " + to_string(id)
                       + " is not overdue");
  cancel(ctx, id, false, proto::NOT_APPROVED, out);
}

/// Cancels a task unless it has started.
void cancel_waiting(context ctx, const task_id& id,
                    proto::CancelOutcome::Item& out) {
  if (auto row = load_task(ctx, id); row && row->state() == proto::LEASED)
    return set_error(*out.mutable_error(), ec::conflict,
                     "task " + to_string(id) + " has started meanwhile");
  cancel(ctx, id, false, proto::CANCEL_REQUESTED, out);
}

/// Suggests what a user can do with a task that has succeeded.
const char* hint_for(const proto::TaskRow& row) {
  if (row.job().flow() || row.in_run())
    return "'coppice retry --from JOB RUN' runs a job again, and all that "
           "depend on it";
  return row.has_job() ? "retry the pieces that failed"
                       : "submit it again instead";
}

void retry(context ctx, const task_id& id, proto::RetryOutcome::Item& out) {
  if (auto why = why_not_retried(ctx, id, false))
    return set_error(*out.mutable_error(), why->code, why->message);
  auto row = load_task(ctx, id);
  if (row->job().flow() || row->in_run()) {
    begin_next_round(ctx, row->in_run() ? job_of(id, *row) : id, false);
    return;
  }
  if (auto* job = find_whole(ctx, id, *row)) {
    auto parent = job_of(id, *row);
    if (job->job().has_turns()) {
      request_turn(ctx, id, *row);
      if (!has_ended(job->state()))
        return;
    }
    if (job->in_run() && has_ended(job->state())) {
      // Its run must start again too, and decides that the job goes on.
      request_rerun(ctx, parent, *job, proto::GO_ON);
      begin_next_round(ctx, job_of(parent, *job), false);
      return;
    }
    // The job queues this piece when it begins.
    if (job->state() == proto::WAITING
        && get_format(ctx.view) >= changes_format)
      return;
    if (job->state() != proto::LEASED)
      begin_round(ctx, parent, *job, false);
  }
  queue_again(ctx, id, *row);
  out.set_task_class(row->task_class());
}

/// Retries a task without its checkpoints.
void retry_fresh(context ctx, const task_id& id,
                 proto::RetryOutcome::Item& out) {
  if (auto why = why_not_retried(ctx, id, true))
    return set_error(*out.mutable_error(), why->code, why->message);
  auto row = load_task(ctx, id);
  start_over(ctx, id, *row);
  retry(ctx, id, out);
}

/// Retries a run that has ended, and replaces its spec if that succeeds.
void renew(context ctx, const proto::RetryCommand& command,
           proto::RetryOutcome::Item& out) {
  auto id = to_id(command.ids(0));
  auto row = load_task(ctx, id);
  if (!row)
    return set_unknown(ctx, *out.mutable_error(), id);
  if (!row->job().flow() || row->parent() != 0
      || command.spec().size() > max_spec_bytes)
    return set_error(*out.mutable_error(), ec::invalid_argument,
                     "task " + to_string(id) + " cannot get this spec");
  if (!has_ended(row->state()) || row->attempt() != command.round())
    return set_error(*out.mutable_error(), ec::conflict,
                     "task " + to_string(id) + " has been retried already");
  if (command.jobs_size() + command.pieces_size() > 0)
    retry_jobs(ctx, command, out);
  else if (command.rechecks() && row->state() == proto::SUCCEEDED)
    begin_next_round(ctx, id, false);
  else
    retry(ctx, id, out);
  if (out.has_error())
    return;
  for (auto& ref : command.recheck())
    if (auto job = load_task(ctx, to_id(ref));
        job && job->in_run() && has_ended(job->state())
        && job->wish() == proto::NO_WISH) {
      request_rerun(ctx, to_id(ref), *job, proto::GO_ON);
      store_task(ctx, to_id(ref), *job);
    }
  put_spec(ctx.view, id, command.spec());
  proto::TaskSpec spec;
  if (get_format(ctx.view) >= files_format
      && parse_message(spec, command.spec()))
    change_task_files(ctx.view, id, [trees = trees_of(spec)](auto& x) {
      x.mutable_inputs()->Assign(trees.begin(), trees.end());
    });
  auto& run = ctx.effects.jobs.at(id);
  run.mutable_job()->set_renewed(run.attempt());
  run.mutable_job()->set_keeps_progress(command.keeps_progress());
  *run.mutable_job()->mutable_kept_jobs() = command.kept_jobs();
  run.set_keep_ms(to_milliseconds(spec.keep()).count());
}

/// Explains why a task cannot be paused or resumed.
std::optional<error> why_not_held(const task_id& id,
                                  const proto::TaskRow& row) {
  auto name = "task " + to_string(id);
  if (auto why = why_not_for_rank(id, row))
    return why;
  if (has_ended(row.state()))
    return error{ec::conflict, name + " " + state_verb(row.state())
                                 + " already " + state_name(row.state())};
  if (row.cancel_requested())
    return error{ec::conflict, name + " is being cancelled"};
  return std::nullopt;
}

/// @param reason For an approval.
void hold(context ctx, const task_id& id, bool resume, std::string_view reason,
          proto::HoldOutcome::Item& out) {
  auto row = load_task(ctx, id);
  if (!row)
    return set_unknown(ctx, *out.mutable_error(), id);
  if (auto why = why_not_held(id, *row))
    return set_error(*out.mutable_error(), why->code, why->message);
  out.set_state(row->state());
  if (row->paused() != resume)
    return; // Nothing to change.
  auto waits = row->state() == proto::WAITING;
  auto due = waits ? due_if_resumed(ctx, *row) : 0;
  if (waits)
    leave_waiting(ctx, id, *row);
  row->set_paused(!resume);
  auto action = !resume ? proto::TaskAction::PAUSED
                : row->has_approval() && row->reason() == proto::NEEDS_APPROVAL
                  ? proto::TaskAction::APPROVED
                  : proto::TaskAction::RESUMED;
  if (resume && row->reason() == proto::NEEDS_APPROVAL)
    row->set_reason(proto::NEW);
  touch(ctx, *row);
  // The total clock starts over with the next attempt; that of a run, now.
  if (waits)
    row->set_first_leased_ms(row->always() ? ctx.now_ms : 0);
  else if (row->job().flow())
    row->set_first_leased_ms(ctx.now_ms);
  if (waits)
    enter_waiting(ctx, id, *row, due);
  store_task(ctx, id, *row);
  sign_action(ctx, id, action, reason);
  if (row->has_job() && !waits)
    hold_parts(ctx, id);
  if (row->due_ms() == 0 && (waits || row->has_job()))
    out.set_task_class(row->task_class());
}

/// Approves or rejects a job. The same user may repeat the last decision.
void decide(context ctx, const task_id& id, const proto::HoldCommand& command,
            proto::HoldOutcome::Item& out) {
  auto row = load_task(ctx, id);
  if (!row)
    return set_unknown(ctx, *out.mutable_error(), id);
  auto reason = utf8_prefix(command.reason(), max_decision_reason_bytes);
  if (awaits_approval(*row)
      && command.decision() == proto::TaskAction::APPROVED)
    return hold(ctx, id, true, reason, out);
  if (awaits_approval(*row)) {
    proto::CancelOutcome::Item end;
    cancel(ctx, id, false, proto::REJECTED, end);
    out.set_state(end.state());
    return sign_action(ctx, id, proto::TaskAction::REJECTED, reason);
  }
  out.set_state(row->state());
  auto last = last_decision_on(*row);
  if (last.kind() != command.decision() || last.by() != ctx.effects.by)
    set_error(*out.mutable_error(), ec::conflict,
              "task " + to_string(id) + " does not wait for approval"
                + (last.at_ms() != 0   ? ": " + describe_decision(last)
                   : row->job().flow() ? "; name its job, as RUN/JOB"
                                       : ""));
}

void wake(context ctx, const task_id& id, bool ends_node_wait,
          proto::WakeOutcome::Item& out) {
  auto row = load_task(ctx, id);
  if (!row || row->state() != proto::WAITING || row->due_ms() == 0
      || row->paused())
    return;
  // State time may have stood still. A task with a date is placed again anyway,
  // since the clock may have been set.
  auto is_released = ends_node_wait && row->reason() == proto::NODE_STOPPED
                     && row->due_ms() != never_due_ms;
  if (row->due_ms() > ctx.now_ms && row->not_before_ms() == 0 && !is_released)
    return;
  leave_waiting(ctx, id, *row);
  // The last node of a gang must have offered its slots before it is placed.
  constexpr int64_t offer_delay_ms = 1'000;
  enter_waiting(ctx, id, *row,
                is_released && is_in_gang(*row) ? ctx.now_ms + offer_delay_ms
                                                : 0);
  store_task(ctx, id, *row);
  out.set_queued(row->due_ms() == 0);
  out.set_task_class(row->task_class());
}

/// Signs the tasks of a command that were not refused.
void sign_all(context ctx, const auto& command, const auto& outcome,
              proto::TaskAction::Kind kind) {
  for (auto i = 0; i < outcome.items_size(); ++i)
    if (!outcome.items(i).has_error())
      sign_action(ctx, to_id(command.ids(i)), kind);
}

} // namespace

std::optional<error> why_not_retried(context ctx, const task_id& id,
                                     bool is_fresh) {
  auto name = "task " + to_string(id);
  auto row = load_task(ctx, id);
  if (auto why = row ? why_not_for_rank(id, *row) : std::nullopt)
    return why;
  if (is_fresh && row && row->has_job())
    return error{ec::invalid_argument,
                 name + " has no checkpoint of its own; use --fresh with its "
                   + (row->job().flow() ? "jobs" : "pieces")};
  auto* whole = row ? find_whole(ctx, id, *row) : nullptr;
  // A piece whose job is gone is about to be forgotten.
  if (!row || (row->parent() != 0 && !whole))
    return no_such_task(id);
  // The failed jobs of a run may run again while the rest goes on.
  auto failed = row->state() == proto::LEASED && row->job().flow()
                && row->job().failed() > 0;
  if (!has_ended(row->state()) && !failed)
    return error{ec::conflict, name + " has not ended"};
  auto may_rerun
    = is_piece(*row) && get_format(ctx.view) >= lasting_changes_format;
  if (row->state() == proto::SUCCEEDED && !(may_rerun && is_fresh))
    return error{ec::conflict,
                 name + " has already succeeded: "
                   + (may_rerun ? "--fresh runs it again" : hint_for(*row))};
  if (is_piece(*row) && whole->cancel_requested()
      && whole->state() == proto::LEASED)
    return error{ec::conflict, "its job " + to_string(job_of(id, *row))
                                 + " is being cancelled"};
  if (is_piece(*row) && whole->job().has_turns())
    if (auto why = why_no_turn(id, *row, *whole))
      return why;
  // Only backups from format 29 on have such specs.
  if (proto::TaskSpec spec;
      !row->in_run() && has_ended((whole ? *whole : *row).state())
      && parse_message(spec, get_spec(ctx.view, job_of(id, *row)).value_or(""))
      && has_omitted_values(spec))
    return omitted_values_error(to_string(id));
  return std::nullopt;
}

void apply_cancel(context ctx, const proto::CancelCommand& command,
                  proto::CancelOutcome& outcome) {
  if (command.reason() == proto::TOO_LATE
      && get_format(ctx.view) >= scripts_format) {
    for (auto& id : command.ids())
      cancel_late(ctx, to_id(id), *outcome.add_items());
    return;
  }
  if (command.reason() == proto::NOT_APPROVED) {
    for (auto& id : command.ids())
      cancel_unapproved(ctx, to_id(id), *outcome.add_items());
    return;
  }
  auto why = command.reason() == proto::TOTAL_TIMEOUT
                 || command.reason() == proto::OVERLAPPED
               ? command.reason()
               : proto::CANCEL_REQUESTED;
  for (auto& id : command.ids())
    if (command.only_waiting())
      cancel_waiting(ctx, to_id(id), *outcome.add_items());
    else
      cancel(ctx, to_id(id), command.now(), why, *outcome.add_items());
  sign_all(ctx, command, outcome, proto::TaskAction::CANCELLED);
}

void apply_retry(context ctx, const proto::RetryCommand& command,
                 proto::RetryOutcome& outcome) {
  ctx.effects.takes_back_idle = command.takes_back_idle();
  for (auto& id : command.ids()) {
    auto& out = *outcome.add_items();
    if (!command.spec().empty() && command.ids_size() == 1)
      renew(ctx, command, out);
    else if (command.jobs_size() + command.pieces_size() > 0
             && command.ids_size() == 1)
      retry_jobs(ctx, command, out);
    else if (command.fresh() && get_format(ctx.view) >= resume_format)
      retry_fresh(ctx, to_id(id), out);
    else
      retry(ctx, to_id(id), out);
  }
  sign_all(ctx, command, outcome, proto::TaskAction::RETRIED);
}

void apply_hold(context ctx, const proto::HoldCommand& command,
                proto::HoldOutcome& outcome) {
  for (auto& id : command.ids())
    if (command.decision() == proto::TaskAction::UNKNOWN)
      hold(ctx, to_id(id), command.resume(), {}, *outcome.add_items());
    else
      decide(ctx, to_id(id), command, *outcome.add_items());
}

void apply_wake(context ctx, const proto::WakeCommand& command,
                proto::WakeOutcome& outcome) {
  for (auto& id : command.ids())
    wake(ctx, to_id(id), command.ends_node_wait(), *outcome.add_items());
}

} // namespace coppice::state_machine
