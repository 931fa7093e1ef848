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

/// How long an evicted command that has never saved gets for a checkpoint.
constexpr std::chrono::milliseconds first_save_patience{2'000};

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
  auto now = self->clock().now();
  for (auto& [key, held] : live) {
    auto order = order_for(held);
    if (order == proto::NO_DRAIN)
      held.evictions.withdraw(proto::NODE_DRAINED);
    else if (order == proto::STOP_ATTEMPTS
             || held.phase() < attempt_phase::preparing)
      evict(held, proto::NODE_DRAINED, now);
    else
      evict(held, proto::NODE_DRAINED, eviction_list::no_deadline);
  }
  stop_overdue(now);
  schedule_flush(); // The offer has changed.
}

proto::DrainOrder executor_state::order_for(const worker_attempt& x) const {
  return x.adoptable && x.has_control() ? drain_commands : drain;
}

void executor_state::evict(worker_attempt& x, proto::Reason why,
                           time_point deadline) {
  x.evictions.add(why, deadline);
  if (x.has_control() && x.is_working() && deadline > self->clock().now())
    controls.at(x.key)->ask_for_checkpoint();
}

void executor_state::preempt(worker_attempt& x) {
  if (!x.has_control() || x.phase() != attempt_phase::running || x.stop)
    return;
  auto can_save = x.checkpoints.has_saved() || resumes(x.spec->exec());
  evict(x, proto::PREEMPTED,
        can_save ? eviction_list::no_deadline
                 : self->clock().now() + first_save_patience);
}

void executor_state::regenerate(worker_attempt& x, proto::RegenerationRow why) {
  if (!x.has_control() || x.phase() != attempt_phase::running || x.stop
      || x.evictions.contains(proto::TASK_REGENERATED))
    return;
  why.add_steps()->set_at_ms(wall_clock_ms());
  x.regeneration = std::make_unique<proto::RegenerationRow>(std::move(why));
  evict(x, proto::TASK_REGENERATED, eviction_list::no_deadline);
}

executor_state::time_point
executor_state::shutdown_deadline(const worker_attempt& x,
                                  time_point now) const {
  if (x.phase() == attempt_phase::storing && !x.stop)
    return uploads_end;
  // A command with --resume saves when it is stopped.
  if (!x.is_command() || x.phase() != attempt_phase::running || x.stop
      || resumes(x.spec->exec()))
    return now;
  auto latest = uploads_end - std::min(grace_of(x, now), options.term_grace);
  return x.checkpoints.has_saved()
           ? latest
           : std::min(latest, now + first_save_patience);
}

void executor_state::stop_overdue(time_point now) {
  std::vector<std::pair<attempt_key, proto::Reason>> overdue;
  for (auto& [key, x] : live)
    if (auto why = x.evictions.take_overdue(now); why && !x.dropped)
      overdue.emplace_back(key, *why);
  for (auto& [key, why] : overdue)
    stop_attempt(key, why);
}

bool executor_state::stop_evicted(const worker_attempt& x,
                                  std::optional<proto::Reason> due) {
  if (!due || x.stop || x.phase() >= attempt_phase::storing)
    return false;
  stop_attempt(attempt_key{x.key}, *due);
  return true;
}

void executor_state::keep_success(worker_attempt& x) {
  x.enter(attempt_phase::storing);
  x.evictions.withdraw(proto::PREEMPTED);
  x.evictions.reschedule(proto::NODE_STOPPED, uploads_end);
  if (is_move(x.stop_reason()))
    x.stop.reset();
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
  x.evictions.withdraw(proto::PREEMPTED);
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
