// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How new attempts use the work that earlier ones have left on this node.

#include "runtime/worker/attempt_runner.hpp"

#include <utility>

namespace coppice {

namespace {

/// A worker keeps no more folders than this; see `folder_bounds`.
constexpr size_t max_reusable_folders = 1'000;

} // namespace

// -- offering -----------------------------------------------------------------

void attempt_runner::add_offers(proto::Hello& x) {
  needs_hello_ = false;
  std::map<task_id, std::pair<uint32_t, bool>> best;
  for (auto& [task, folder] : options_.folders)
    if (folder.is_unsaved)
      best[task] = {folder.attempt, false};
  for (auto& end : table_.unacknowledged())
    if (end.may_be_late())
      best[to_attempt_key(end.id(), end.attempt()).task]
        = {end.attempt(), true};
  for (auto& [key, attempt] : attempts_)
    if (attempt.has_command_to_offer())
      best[key.task] = {key.attempt, true};
  // A rejected assignment that the hello lists as held would keep its lease,
  // and block the offer. Otherwise the leader ends it as never started.
  for (auto& end : table_.unacknowledged())
    if (auto key = to_attempt_key(end.id(), end.attempt());
        end.reason() == proto::REFUSED_BY_NODE
        && !pending_cleanups_.contains(key) && best.contains(key.task))
      table_.refuse(key);
  for (auto& [task, work] : best) {
    auto& offer = *x.add_offers();
    assign_ref(*offer.mutable_id(), task);
    offer.set_attempt(work.first);
    offer.set_has_command(work.second);
  }
}

void attempt_runner::on_lease_lost(worker_step& step, const attempt_key& key) {
  if (!has_offer(key))
    return drop(step, key);
  auto* x = find(key);
  // A success is still reported, because it counts if the task is waiting.
  if (!x)
    return keep_lost_folder(key);
  // The reply to the next hello decides whether the command continues.
  if (!is_connected_ || needs_hello_)
    return;
  if (std::exchange(x->was_offered, true))
    return drop(step, key);
  needs_hello_ = true;
  step.add(worker_actions::schedule_flush{});
}

// -- taking over --------------------------------------------------------------

bool attempt_runner::has_offer(const attempt_key& key) const {
  if (auto i = attempts_.find(key); i != attempts_.end())
    return i->second.has_command_to_offer();
  auto* end = table_.end_of(key);
  return end && end->may_be_late();
}

bool attempt_runner::take_over(worker_step& step, const attempt_key& key,
                               uint32_t reusable_from,
                               const proto::TaskSpec& spec) {
  attempt_key from{key.task, table_.latest(key.task)};
  if (from.attempt >= key.attempt)
    return false;
  // Later assignments may have been rejected without touching the command.
  while (from.attempt >= reusable_from && !has_offer(from))
    --from.attempt;
  if (from.attempt < reusable_from)
    return false;
  auto* x = find(from);
  if (!admit(step, key)) {
    drop(step, from); // The new attempt was stopped before it arrived.
    return true;
  }
  step.write_log(log::level::info, "continues the command of {} as attempt {}",
                 to_string(from), key.attempt);
  if (x)
    take_over_command(step, *x, key, spec);
  else
    take_over_success(step, from, key);
  move_cleanup_entry(step, from, key);
  step.add(worker_actions::schedule_flush{});
  return true;
}

void attempt_runner::take_over_command(worker_step& step, worker_attempt& x,
                                       const attempt_key& key,
                                       const proto::TaskSpec& spec) {
  // The assignment is newer than any order for the earlier attempt.
  auto limit = limit_in(spec);
  limit.set_change(x.timer.limit().change());
  change_limit(step, x, limit);
  table_.renumber(x.key, key);
  if (!x.taken_over)
    x.taken_over.emplace().set_attempt(x.key.attempt);
  x.taken_over->set_until_ms(step.wall_ms);
  x.taken_over->set_is_ahead(true);
  auto entry = attempts_.extract(x.key);
  entry.key() = x.key = renumbered_[x.run_key] = key;
  attempts_.insert(std::move(entry));
  x.was_offered = false;
  x.got_slot_at = step.now;
  if (x.timer.is_changed())
    save_limits(step);
  x.checkpoints.renumber(key);
  transfer_chunk(step, x);
}

void attempt_runner::take_over_success(worker_step& step,
                                       const attempt_key& from,
                                       const attempt_key& key) {
  auto end = *table_.end_of(from);
  if (!end.has_taken_over())
    end.mutable_taken_over()->set_attempt(from.attempt);
  end.mutable_taken_over()->set_until_ms(step.wall_ms);
  end.set_held_ms(0); // The slot time was counted for the earlier attempt.
  table_.refuse(from);
  table_.finish(key, std::move(end));
}

void attempt_runner::move_cleanup_entry(worker_step& step,
                                        const attempt_key& from,
                                        const attempt_key& to) {
  if (auto entry = pending_cleanups_.extract(from)) {
    entry.key() = to;
    pending_cleanups_.insert(std::move(entry));
  }
  step.add(worker_actions::renumber_run{from, to});
}

attempt_key attempt_runner::current_key(const attempt_key& run_key) const {
  auto i = renumbered_.find(run_key);
  return i == renumbered_.end() ? run_key : i->second;
}

// -- folders ------------------------------------------------------------------

void attempt_runner::remember_folder(const worker_attempt& x) {
  if (x.folder == folder_use::none)
    return;
  auto& all = options_.folders;
  all[x.key.task] = {x.key.attempt, x.folder == folder_use::unsaved_work};
  if (all.size() <= max_reusable_folders)
    return;
  auto saved = std::ranges::find(all, false,
                                 [](auto& y) { return y.second.is_unsaved; });
  all.erase(saved != all.end() ? saved : all.begin());
}

void attempt_runner::sync_folders(worker_step& step) const {
  worker_actions::sync_folders out;
  for (auto& [task, folder] : options_.folders)
    if (folder.is_unsaved)
      out.keys.push_back({task, folder.attempt});
  for (auto& [key, x] : attempts_)
    if (x.folder == folder_use::unsaved_work)
      out.keys.push_back(key);
  if (!out.keys.empty())
    step.add(std::move(out));
}

} // namespace coppice
