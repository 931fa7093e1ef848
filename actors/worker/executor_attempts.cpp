// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXECUTOR that runs attempts.

#include "actors/replies.hpp"
#include "actors/worker/executor.hpp"
#include "actors/worker/kinds/sleep.hpp"
#include "actors/worker/launcher_link.hpp"
#include "runtime/dispatch/offer_messages.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/os/log.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/task/retry_policy.hpp"
#include "runtime/text/duration.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

using item = proto::FinishCommand::Item;

/// Returns whether another attempt may follow, which needs the last checkpoint.
bool will_resume(const worker_attempt& x, const item& end) {
  return !x.stop ? end.outcome() == proto::FAILED
                 : is_move(x.stop_reason()) || x.stop_reason() == proto::STALLED
                     || resumes(x.spec->exec());
}

proto::RegenerationRow for_wear(proto::Vital evidence) {
  proto::RegenerationRow out;
  out.set_cause(proto::WEAR);
  *out.add_evidence() = std::move(evidence);
  return out;
}

} // namespace

// -- handlers -----------------------------------------------------------------

void executor_state::on_assignments(const proto::Assignments& x) {
  // Anything else was sent before this connection began. The hello told the
  // manager that those attempts never arrived.
  if (!connected() || x.number() != link.seen + 1) {
    log::warn("{} rejects assignments {}: they belong to an earlier connection",
              label(), x.number());
    for (auto& it : x.items())
      reject(to_attempt_key(it.ref()), "the assignment arrived too late");
  } else {
    link.seen = x.number();
    for (auto& it : x.items())
      assign(it, x.can_adopt());
    if (x.has_savings())
      save_room(read_savings(x.savings().items()));
  }
  schedule_flush();
}

void executor_state::on_run_event(run_event& x) {
  // An exclusive attempt may have stopped itself before this actor noticed.
  stop_unrenewed();
  auto i = live.find(x.key);
  if (i == live.end())
    return;
  if (auto* started = std::get_if<run_started>(&x.what)) {
    i->second.enter(attempt_phase::running);
    // An adopted command got its slot from an earlier incarnation.
    if (i->second.got_slot_at == time_point{})
      i->second.got_slot_at
        = self->clock().now()
          - ms{std::max<int64_t>(wall_clock_ms() - started->at_ms, 0)};
    if (started->lacks_checkpoint)
      i->second.checkpoints.set_resumed_bytes(-1);
    table.started(x.key, started->at_ms, i->second.checkpoints.resumed_bytes());
    schedule_flush();
  } else if (auto* further = std::get_if<run_progressed>(&x.what)) {
    table.progress(x.key, std::move(further->progress));
  } else if (auto* saving = std::get_if<run_checkpoint>(&x.what)) {
    save_checkpoint(i, std::move(*saving));
    i->second.evictions.reschedule(proto::PREEMPTED,
                                   eviction_list::no_deadline);
    stop_evicted(i->second, i->second.evictions.due_when_named());
  } else if (auto* wrote = std::get_if<run_wrote>(&x.what)) {
    table.wrote(x.key, std::move(wrote->output));
  } else if (auto* used = std::get_if<run_used>(&x.what)) {
    table.used(x.key, used->peak_bytes);
  } else if (auto* unsaved = std::get_if<run_unsaved>(&x.what)) {
    table.checkpoint_refused(x.key, unsaved->why);
    i->second.evictions.withdraw(proto::PREEMPTED);
    i->second.evictions.withdraw(proto::TASK_REGENERATED);
  } else if (std::holds_alternative<run_succeeded>(x.what)) {
    keep_success(i->second);
    leave_slot(i->second);
  } else if (std::holds_alternative<run_may_stop>(x.what)) {
    stop_evicted(i->second, i->second.evictions.due_when_durable());
  } else if (auto* worn = std::get_if<run_worn>(&x.what)) {
    if (i->second.may_regenerate)
      regenerate(i->second, for_wear(std::move(worn->evidence)));
  } else if (auto* moving = std::get_if<run_transfers>(&x.what)) {
    if (moving->is_last_checkpoint
        && i->second.phase() != attempt_phase::storing)
      i->second.enter(attempt_phase::checkpointing);
    table.transfers(x.key, std::move(moving->what));
  } else if (auto* over = std::get_if<run_ended>(&x.what)) {
    // Only managers that let commands be adopted understand such an offer.
    if (i->second.adoptable && i->second.booked.size.slots > 0)
      short_commands.ended(i->second.got_slot_at, self->clock().now());
    ended(i, std::move(over->end));
    begin_slotless();
  }
}

void executor_state::on_pause_over(const pause_over& x) {
  auto i = live.find(x.key);
  if (i == live.end())
    return;
  auto& sleep = i->second.spec->sleep();
  write_journal(sleep.journal(), "end", x.key);
  if (x.key.attempt <= sleep.fail_attempts())
    ended(i, failed("sleep_failed", "this attempt was meant to fail"));
  else
    ended(i, succeeded(""));
  begin_slotless();
}

// -- parts: beginning ---------------------------------------------------------

void executor_state::assign(const proto::Assignment& x, bool can_adopt) {
  auto key = to_attempt_key(x.ref());
  auto& spec = spare_spec;
  if (!spec)
    spec = std::make_shared<proto::TaskSpec>();
  if (!spec->ParseFromString(x.spec())) {
    reject(key, "its spec cannot be read");
    return;
  }
  auto kind = kinds.find(spec->kind());
  if (kind == kinds.end()) {
    reject(key, "the node cannot run tasks of this kind");
    return;
  }
  if (stopping || drain != proto::NO_DRAIN) {
    reject(key, stopping ? "the node is stopping" : "the node is drained");
    return;
  }
  if (!admit(key))
    return;
  if (spec->kind() == "noop") {
    // The hot path: no entry, no actor, no thread.
    auto end = succeeded("");
    end.set_started(true);
    end.set_started_ms(wall_clock_ms());
    end.set_resumed_bytes(-1);
    end.set_held_ms(0);
    recent_ends.try_emplace(key.task.product, true);
    table.finish(key, std::move(end));
    return;
  }
  auto i = live.try_emplace(key, key).first;
  i->second.exclusive = kind->second.exclusive();
  i->second.adoptable = can_adopt && spec->kind() == "exec"
                        && !i->second.exclusive
                        && !spec->exec().ends_with_node();
  i->second.may_regenerate = x.may_regenerate();
  i->second.booked.size = size_of(*spec);
  i->second.spec = std::move(spec);
  i->second.slot_deadline = self->clock().now() + options.slot_patience;
  i->second.checkpoints.resume_from(x.checkpoint());
  slotless.push_back(key);
  begin_slotless();
}

void executor_state::begin_slotless() {
  while (!slotless.empty() && !stopping && drain == proto::NO_DRAIN) {
    auto i = live.find(slotless.front());
    if (i == live.end() || i->second.phase() != attempt_phase::queued) {
      slotless.pop_front();
      continue;
    }
    auto& x = i->second;
    auto booked = options.pool->take(x.booked.size, i->first.task.product);
    // It was asked for ahead, or another shard's leader used the same offer.
    if (!booked)
      return;
    slotless.pop_front();
    x.booked = std::move(*booked);
    x.enter(attempt_phase::loading);
    x.got_slot_at = self->clock().now();
    options.on_slots();
    load_checkpoint(i);
  }
}

void executor_state::on_slots() {
  begin_slotless();
  schedule_flush(); // The offer has changed.
}

void executor_state::give_back_slotless(time_point now) {
  std::vector<attempt_key> late;
  for (auto& [key, x] : live)
    if (x.phase() == attempt_phase::queued && now >= x.slot_deadline)
      late.push_back(key);
  for (auto& key : late) {
    auto i = live.find(key);
    table.finish(key, refused_by_node(i->second.booked.size.is_plain()
                                        ? "all slots of the node were taken"
                                        : "another task took its room"));
    erase(i);
  }
}

bool executor_state::admit(const attempt_key& key) {
  using verdict = attempt_table::verdict;
  switch (table.admit(key)) {
    case verdict::admitted:
      return true;
    case verdict::repeated:
      break;
    case verdict::refused:
      reject(key, "the attempt was already given up");
      break;
    case verdict::stopped:
      table.finish(key, stopped(*table.early_stop(key), {}));
      break;
  }
  return false;
}

void executor_state::reject(const attempt_key& key, const std::string& why) {
  table.reject(key, refused_by_node(why));
  schedule_flush();
}

void executor_state::ready(attempt_map::iterator i) {
  // Another attempt of the task may still be stopping here; the two must not
  // use its files at the same time.
  auto other = live.lower_bound({i->first.task, 0});
  for (; other != live.end() && other->first.task == i->first.task; ++other) {
    if (other == i || other->second.phase() == attempt_phase::blocked
        || other->second.abandoned)
      continue;
    i->second.enter(attempt_phase::blocked);
    if (other->first < i->first && !other->second.dropped)
      drop(other->first);
    return;
  }
  i->second.enter(attempt_phase::preparing);
  start(i);
}

void executor_state::start(attempt_map::iterator i) {
  auto& [key, x] = *i;
  if (x.spec->kind() == "sleep") {
    start_sleep(i);
    return;
  }
  run_start what;
  what.checkpoint = x.checkpoints.take_bytes();
  what.checkpoint_trees = x.checkpoints.trees();
  if (options.pool->has_gpus())
    what.devices = x.booked.devices;
  if (x.exclusive)
    what.lease = exclusive_end;
  if (x.adoptable) {
    what.launch_id = next_launch_id();
    what.note = note_of(key, x);
  }
  run(i, std::move(what));
}

void executor_state::run(attempt_map::iterator i, run_start what) {
  auto& [key, x] = *i;
  what.key = key;
  what.spec = x.spec;
  what.folder = paths.folder(key);
  what.log_file = paths.log_file(key);
  what.output = options.output;
  what.tells_all_output = options.tells_all_output;
  what.has_store = options.has_store;
  if (options.starters.contains(x.spec->kind()))
    with_folder.emplace(key, attempt_remains{what.launch_id});
  if (x.adoptable)
    options.pool->count_adoptable(x.booked.size.slots);
  auto control = starters[x.spec->kind()](caf::actor_cast<run_observer>(self),
                                          std::move(what));
  if (control)
    controls[key] = std::move(control);
  else
    ended(i, refused_by_node("the node has reached its limit of processes"));
}

void executor_state::start_sleep(attempt_map::iterator i) {
  auto& [key, x] = *i;
  x.enter(attempt_phase::running);
  table.started(key, wall_clock_ms());
  write_journal(x.spec->sleep().journal(), "start", key);
  self->delayed_send(self, to_milliseconds(x.spec->sleep().duration()),
                     pause_over{key});
  schedule_flush();
}

// -- parts: ending ------------------------------------------------------------

void executor_state::leave_slot(worker_attempt& x) {
  // A store that is away must not fill the disk.
  if (!x.adoptable || x.spec->exec().files().outputs().empty()
      || std::ranges::count_if(live, [](auto& y) {
           return y.second.phase() == attempt_phase::storing;
         }) > 8 * int64_t{options.slots})
    return;
  options.pool->count_adoptable(-int64_t{x.booked.size.slots});
  options.pool->give_back(std::exchange(x.booked, 0));
  short_commands.ended(x.got_slot_at, self->clock().now());
  options.on_slots();
  on_slots();
}

void executor_state::ended(attempt_map::iterator i, item end) {
  auto& [key, x] = *i;
  if (!x.dropped && !x.abandoned) {
    // Its last checkpoint must be stored before the next attempt starts.
    if (x.checkpoints.is_uploading() && will_resume(x, end)) {
      x.defer_end(std::move(end));
      return;
    }
    finish(key, x, std::move(end));
  }
  erase(i);
}

clocks executor_state::clocks_of(const worker_attempt& x) const {
  if (!x.spec)
    return {};
  auto kind = kinds.find(x.spec->kind());
  return kind == kinds.end() ? clocks{}
                             : effective_clocks(*x.spec, kind->second);
}

void executor_state::finish(const attempt_key& key, worker_attempt& x,
                            item end) {
  if (x.stop) {
    auto status = end.exit_status();
    auto peak = end.peak_memory_bytes();
    auto cpu_ms = end.cpu_ms();
    end = stopped(x.stop_reason(), clocks_of(x));
    end.set_exit_status(status);
    end.set_peak_memory_bytes(peak);
    end.set_cpu_ms(cpu_ms);
  }
  if (x.stop_reason() == proto::TASK_REGENERATED && x.regeneration)
    *end.mutable_regeneration() = *x.regeneration;
  if (auto left = with_folder.find(key); left != with_folder.end())
    left->second.has_succeeded = end.outcome() == proto::SUCCEEDED;
  auto has_run = x.phase() >= attempt_phase::preparing
                 && end.reason() != proto::REFUSED_BY_NODE;
  end.set_started(end.started() || has_run);
  if (has_run && x.got_slot_at != time_point{}) {
    auto held = std::chrono::round<ms>(self->clock().now() - x.got_slot_at);
    end.set_held_ms(static_cast<uint64_t>(held.count()));
    recent_ends.try_emplace(key.task.product, true).first->second
      &= held <= prefetch::short_time;
  }
  end.set_resumed_bytes(x.checkpoints.resumed_bytes());
  table.finish(key, std::move(end));
  schedule_flush();
}

void executor_state::erase(attempt_map::iterator i) {
  auto task = i->first.task;
  if (i->second.dropped)
    release({i->first});
  if (i->second.has_control() && i->second.adoptable)
    options.pool->count_adoptable(-int64_t{i->second.booked.size.slots});
  if (i->second.phase() != attempt_phase::queued) {
    options.pool->give_back(i->second.booked);
    options.on_slots();
  }
  controls.erase(i->first);
  live.erase(i);
  auto next = live.lower_bound({task, 0});
  for (; next != live.end() && next->first.task == task; ++next)
    if (next->second.phase() == attempt_phase::blocked) {
      ready(next);
      break;
    }
  schedule_flush();
  if (stopping)
    quit_if_done(self->clock().now());
}

} // namespace coppice
