// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How attempts are stopped, dropped and abandoned.

#include "runtime/lease/attempt_end.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/task/retry_policy.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/worker/attempt_runner.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// An attempt that has not ended this long after its grace period is abandoned.
constexpr std::chrono::seconds abandon_delay{1};

/// Returns whether the stop of *x* leaves it the time to store its checkpoint.
bool may_finish_saving(const worker_attempt& x, proto::Reason why) {
  return is_move(why) || resumes(x.spec->exec())
         || (why == proto::ATTEMPT_TIMEOUT && x.is_command());
}

} // namespace

// -- stopping -----------------------------------------------------------------

void attempt_runner::on_stop_orders(worker_step& step,
                                    const proto::StopAttempts& x) {
  on_limits(step, x.limits());
  for (auto& order : x.ranks())
    on_rank_order(step, order);
  proto::RegenerationRow asked;
  asked.set_cause(proto::ASKED);
  asked.set_reason(x.why());
  for (auto& ref : x.refs()) {
    auto key = to_attempt_key(ref);
    auto* attempt = find(key);
    if (x.reason() == proto::LEASE_EXPIRED)
      on_lease_lost(step, key);
    else if (x.reason() != proto::PREEMPTED
             && x.reason() != proto::TASK_REGENERATED)
      stop(step, key, x.reason());
    else if (attempt && x.reason() == proto::PREEMPTED)
      preempt(step, *attempt);
    else if (attempt)
      regenerate(step, *attempt, asked);
  }
}

void attempt_runner::stop(worker_step& step, const attempt_key& key,
                          proto::Reason why) {
  auto* x = find(key);
  // The gang needs to know why the rank has ended in the first place.
  if (x && (x->stop || (x->rank && x->rank->exited_at))
      && why == proto::RANK_STOPPED)
    return;
  if (x)
    stop(step, *x, why);
  else // Its assignment may be on the way from the JOB_SCHEDULER.
    table_.stop_early(key, why);
}

void attempt_runner::stop(worker_step& step, worker_attempt& x,
                          proto::Reason why) {
  auto is_flushing = x.phase() == attempt_phase::flushing;
  if ((is_flushing && is_move(why))
      || (why == proto::STALLED && x.phase() == attempt_phase::storing)
      || (why == proto::ATTEMPT_TIMEOUT && x.timer.is_finished()))
    return; // It has ended by itself.
  auto& order = x.stop ? *x.stop : x.stop.emplace();
  if (outranks(why, order.reason))
    order.reason = why;
  withdraw(step, x, proto::PREEMPTED);
  report_rank(step, x);
  if (!x.was_started())
    return finish(step, x, {});
  if (is_flushing) {
    if (may_finish_saving(x, why))
      return;
    x.checkpoints.cancel_uploads();
    return end_upload(step, x,
                      error{ec::deadline_exceeded,
                            "the attempt was stopped before it was stored"});
  }
  auto grace = grace_of(step, x);
  auto give_up_at = step.now + grace + abandon_delay;
  if (order.give_up_at <= give_up_at)
    return;
  order.give_up_at = give_up_at;
  step.add(worker_actions::stop_run{x.key, grace, order.reason});
}

std::chrono::milliseconds
attempt_runner::grace_of(const worker_step& step,
                         const worker_attempt& x) const {
  using std::chrono::milliseconds;
  if (x.phase() == attempt_phase::storing)
    return milliseconds{0};
  // With a grace period of 0, the restart files would not be saved.
  if (!x.spec->timeouts().has_stop())
    return std::max(options_.term_grace,
                    milliseconds{resumes(x.spec->exec()) ? 1 : 0});
  auto asked = to_milliseconds(x.spec->timeouts().stop());
  if (!upload_deadline_ || is_handed_over(step, x))
    return asked;
  auto left
    = std::chrono::duration_cast<milliseconds>(*upload_deadline_ - step.now);
  return std::min(asked, std::max(left, options_.term_grace));
}

// -- dropping -----------------------------------------------------------------

void attempt_runner::keep_lost_folder(const attempt_key& key) {
  if (auto left = pending_cleanups_.find(key); left != pending_cleanups_.end())
    left->second.has_succeeded = false;
}

void attempt_runner::drop(worker_step& step, attempt_key key) {
  table_.refuse(key);
  keep_lost_folder(key);
  auto* x = find(key);
  if (!x)
    return release(step, {key});
  if (std::exchange(x->dropped, true))
    return;
  if (x->checkpoints.is_uploading() && x->folder != folder_use::none)
    x->folder = folder_use::unsaved_work;
  if (x->checkpoints.is_uploading())
    x->checkpoints.cancel_uploads();
  if (x->was_started() && x->phase() != attempt_phase::flushing)
    step.add(worker_actions::stop_run{key, {}, proto::NODE_STOPPED});
  else
    erase(step, *x);
}

void attempt_runner::set_lease_end(const worker_step& step,
                                   std::chrono::nanoseconds x) {
  // The leader may have given up attempts during the silence. It says so only
  // about those that a report names.
  if (step.boot_time >= lease_end_)
    table_.repeat_running();
  lease_end_ = x;
  is_lease_lapsing_ = false;
}

void attempt_runner::confirm_lease(worker_step& step, const attempt_key& key) {
  auto* x = find(key);
  // After a late answer, the next report asks again.
  if (!x || step.boot_time >= lease_end_ || awaiting_lease_.erase(key) == 0)
    return;
  if (x->phase() == attempt_phase::blocked && x->evictions.empty())
    start_or_block(step, *x);
}

void attempt_runner::check_lease(worker_step& step) {
  if (step.boot_time < lease_end_)
    return;
  std::vector<attempt_key> keys;
  for (auto& [key, x] : attempts_)
    if (x.exclusive && !x.dropped && !awaiting_lease_.contains(key))
      keys.push_back(key);
  for (auto& key : keys) {
    step.write_log(log::level::warn,
                   "stops attempt {}: its lease may have expired",
                   to_string(key));
    drop(step, key);
    // If the lease has not expired after all, reports would renew it for ever.
    needs_hello_ = true;
    step.add(worker_actions::schedule_flush{});
  }
}

// -- abandoning ---------------------------------------------------------------

void attempt_runner::abandon_overdue(worker_step& step) {
  auto is_out_of_time = upload_deadline_ && step.now >= *upload_deadline_;
  for (auto& [key, x] : attempts_) {
    if (x.abandoned || x.dropped || is_handed_over(step, x))
      continue;
    if (x.stop && step.now >= x.stop->give_up_at
        && !(x.awaits_checkpoint() && may_finish_saving(x, x.stop->reason))) {
      step.write_log(
        log::level::warn,
        "gives up attempt {}: it does not stop, and keeps its slot",
        to_string(key));
      // EXEC_HOST may still be reading a checkpoint, or waiting to copy one.
      if (is_move(x.stop->reason)
          && (x.is_command() || x.checkpoints.is_uploading()))
        table_.checkpoint_refused(key, "the attempt did not end in time");
    } else if (is_out_of_time && x.awaits_checkpoint()) {
      if (x.folder != folder_use::none)
        x.folder = folder_use::unsaved_work;
      step.write_log(log::level::warn,
                     "cannot store the last checkpoint of {}: the node stops",
                     to_string(key));
      table_.checkpoint_refused(
        key, "its node stopped before it was stored (keeper.stop_timeout)");
    } else {
      continue;
    }
    x.abandoned = true;
    report_end(step, x,
               x.phase() == attempt_phase::flushing
                 ? x.deferred_end()
                 : stopped(proto::NODE_STOPPED, {}));
  }
}

bool attempt_runner::holds_commands() const {
  return std::ranges::any_of(pending_cleanups_,
                             [](auto& x) { return x.second.launch_id != 0; });
}

bool attempt_runner::abort(worker_step& step) {
  reserve(step, {});
  set_active(false);
  auto ran_exclusive = false;
  for (auto& [key, x] : attempts_) {
    // The attempt's end is not reported. The manager will find that this node
    // no longer holds it, and fences any late messages.
    if (x.was_started() && !is_handed_over(step, x))
      step.add(worker_actions::stop_run{key, {}, proto::NODE_STOPPED});
    return_slot(step, x);
    ran_exclusive = ran_exclusive || (x.exclusive && x.was_started());
  }
  attempts_.clear();
  worker_actions::release_attempts commands;
  for (auto& [key, x] : std::exchange(pending_cleanups_, {}))
    if (x.launch_id != 0 && !step.is_restarting)
      commands.launch_ids.push_back(x.launch_id);
  step.add(std::move(commands));
  return ran_exclusive;
}

} // namespace coppice
