// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXECUTOR that stops attempts.

#include "actors/worker/executor.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/task/retry_policy.hpp"
#include "runtime/text/duration.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Returns whether a stop leaves an attempt the time to store its checkpoint.
bool awaits_saving(const worker_attempt& x, proto::Reason why) {
  return is_move(why) || resumes(x.spec->exec());
}

} // namespace

void executor_state::on_stop_attempts(const proto::StopAttempts& x) {
  proto::RegenerationRow asked;
  asked.set_cause(proto::ASKED);
  asked.set_reason(x.why());
  for (auto& ref : x.refs()) {
    auto i = live.find(to_attempt_key(ref));
    if (x.reason() != proto::TASK_REGENERATED && x.reason() != proto::PREEMPTED)
      stop_attempt(to_attempt_key(ref), x.reason());
    else if (i != live.end() && x.reason() == proto::PREEMPTED)
      preempt(i->second);
    else if (i != live.end())
      regenerate(i->second, asked);
  }
}

void executor_state::follow(const proto::ReportAck& ack) {
  auto x = ack.drain();
  auto for_commands = options.successor->is_possible ? ack.drain_commands() : x;
  if (!proto::DrainOrder_IsValid(x) || !proto::DrainOrder_IsValid(for_commands)
      || (x == drain && for_commands == drain_commands))
    return;
  drain_commands = for_commands;
  if (std::exchange(drain, x) != x)
    log::info("{} {}", label(),
              x == proto::NO_DRAIN ? "is no longer drained"
              : x == proto::MOVE_ATTEMPTS
                ? "is drained: its attempts move to other nodes"
                : "is drained: the time is up, and its attempts are stopped");
  std::vector<std::pair<attempt_key, proto::DrainOrder>> orders;
  for (auto& [key, held] : live)
    if (order_for(held) != proto::NO_DRAIN && !held.dropped)
      orders.emplace_back(key, order_for(held));
  for (auto& [key, order] : orders)
    if (order == proto::STOP_ATTEMPTS)
      stop_attempt(key, proto::NODE_DRAINED);
    else if (auto i = live.find(key); i != live.end())
      move_attempt(i);
  schedule_flush(); // The offer has changed.
}

proto::DrainOrder executor_state::order_for(const worker_attempt& x) const {
  return x.adoptable && x.has_control() ? drain_commands : drain;
}

void executor_state::move_attempt(attempt_map::iterator i) {
  auto& x = i->second;
  if (x.has_control())
    controls.at(x.key)->ask_for_checkpoint();
  else if (x.phase() < attempt_phase::preparing)
    stop_attempt(attempt_key{i->first}, proto::NODE_DRAINED);
}

void executor_state::regenerate(worker_attempt& x, proto::RegenerationRow why) {
  if (!x.has_control() || x.phase() != attempt_phase::running || x.regeneration
      || x.stop)
    return;
  why.add_steps()->set_at_ms(wall_clock_ms());
  x.regeneration = std::move(why);
  controls.at(x.key)->ask_for_checkpoint();
}

void executor_state::preempt(worker_attempt& x) {
  if (!x.has_control() || x.phase() != attempt_phase::running || x.stop)
    return;
  x.preempted_at = self->clock().now();
  controls.at(x.key)->ask_for_checkpoint();
}

void executor_state::stop_preempted(time_point now) {
  std::vector<attempt_key> late;
  for (auto& [key, x] : live)
    if (x.preempted_at && now - *x.preempted_at >= first_save_patience
        && reason_to_leave(x) == proto::PREEMPTED && !x.checkpoints.has_saved()
        && !resumes(x.spec->exec()))
      late.push_back(key);
  for (auto& key : late)
    stop_attempt(key, proto::PREEMPTED);
}

proto::Reason executor_state::reason_to_leave(const worker_attempt& x) const {
  if (x.phase() >= attempt_phase::storing || x.stop)
    return proto::REASON_UNSPECIFIED;
  if (order_for(x) != proto::NO_DRAIN)
    return proto::NODE_DRAINED;
  if (x.preempted_at)
    return proto::PREEMPTED;
  return x.regeneration ? proto::TASK_REGENERATED : proto::REASON_UNSPECIFIED;
}

void executor_state::keep_success(worker_attempt& x) {
  x.enter(attempt_phase::storing);
  if (!is_move(x.stop_reason()))
    return;
  x.stop.reset();
  if (stopping)
    x.save_by = uploads_end;
}

executor_state::ms executor_state::grace_of(const worker_attempt& x,
                                            time_point now) const {
  if (!x.spec->timeouts().has_stop())
    return options.term_grace;
  auto asked = to_milliseconds(x.spec->timeouts().stop());
  auto left = std::chrono::duration_cast<ms>(uploads_end - now);
  return stopping ? std::min(asked, std::max(left, options.term_grace)) : asked;
}

void executor_state::stop_attempt(const attempt_key& key, proto::Reason why) {
  if (why == proto::LEASE_EXPIRED) {
    drop(key);
    return;
  }
  auto i = live.find(key);
  if (i == live.end()) {
    // Its assignment may be on the way from the JOB_SCHEDULER.
    table.stop_early(key, why);
    return;
  }
  auto& x = i->second;
  // It has ended and only waits for its checkpoint.
  if (x.phase() == attempt_phase::flushing && is_move(why))
    return;
  if (!x.stop)
    x.stop = attempt_stop{why};
  else if (outranks(why, x.stop->reason))
    x.stop->reason = why;
  if (x.phase() == attempt_phase::flushing && awaits_saving(x, why))
    return;
  if (x.phase() == attempt_phase::flushing) {
    x.checkpoints.cancel_uploads();
    checkpoint_done(i, error{ec::deadline_exceeded,
                             "the attempt was stopped before it was stored"});
    return;
  }
  if (!x.has_control()) {
    // Asleep, waiting, or loading its checkpoint: nothing of it runs.
    ended(i, {});
    return;
  }
  auto now = self->clock().now();
  auto grace = x.phase() == attempt_phase::storing ? ms{0} : grace_of(x, now);
  auto give_up_at = now + grace + ms{1'000};
  if (x.stop->give_up_at <= give_up_at)
    return;
  x.stop->give_up_at = give_up_at;
  controls.at(x.key)->stop(grace, x.stop_reason());
}

void executor_state::drop(const attempt_key& key) {
  table.refuse(key);
  if (auto left = with_folder.find(key); left != with_folder.end())
    left->second.has_succeeded = false;
  auto i = live.find(key);
  if (i == live.end())
    return release({key});
  auto& x = i->second;
  if (x.dropped)
    return;
  x.dropped = true;
  if (x.has_control() && x.phase() != attempt_phase::flushing)
    controls.at(x.key)->stop(ms{0}, proto::NODE_STOPPED);
  else
    erase(i);
}

void executor_state::abandon_stuck(time_point now) {
  for (auto& [key, x] : live) {
    if (!x.stop || now < x.stop->give_up_at || x.abandoned || x.dropped
        || (x.awaits_checkpoint() && awaits_saving(x, x.stop_reason())))
      continue;
    log::warn("{} gives up attempt {}: it does not stop, and keeps its slot",
              label(), to_string(key));
    x.abandoned = true;
    finish(key, x, {});
  }
}

std::chrono::nanoseconds executor_state::last_moment() const {
  auto margin = link.lease / 5 + tick_interval();
  return link.renewed + link.lease - margin;
}

void executor_state::renewed(std::chrono::nanoseconds sent) {
  link.renewed = std::max(link.renewed, sent);
  exclusive_end->set(last_moment());
}

void executor_state::stop_unrenewed() {
  if (options.boot_time() < last_moment())
    return;
  std::vector<attempt_key> keys;
  for (auto& [key, x] : live)
    if (x.exclusive && !x.dropped)
      keys.push_back(key);
  for (auto& key : keys) {
    log::warn("{} stops attempt {}: its lease may have expired", label(),
              to_string(key));
    drop(key);
  }
}

} // namespace coppice
