// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/lease/live_task.hpp"

#include "runtime/lease/by_product.hpp"

namespace coppice {

namespace {

/// `coppice status` shows a notice about a command that has been idle for this
/// long.
constexpr int64_t long_idle_ms = 3'600'000;

int64_t estimate_end(const lease_book::held& x) {
  constexpr double max_estimate_ms = 1e12;
  auto done = x.progress.percent() - x.first_percent;
  auto took
    = static_cast<double>(x.progress.changed_ms() - x.first_progress_ms);
  if (x.first_progress_ms == 0 || !(done > 0) || took < 1'000)
    return 0;
  auto left = (100 - x.progress.percent()) / done * took;
  return left > 0 && left < max_estimate_ms
           ? x.progress.changed_ms() + static_cast<int64_t>(left)
           : 0;
}

std::string and_n_more_suffix(const std::vector<attempt_key>& all) {
  return all.size() > 1 ? " (and " + std::to_string(all.size() - 1) + " more)"
                        : "";
}

} // namespace

void merge_live(const lease_book::held* held, proto::Task& x) {
  if (!held || x.state() != proto::LEASED)
    return;
  if (held->started)
    x.set_state(proto::RUNNING);
  if (held->progress.changed_ms() != 0)
    *x.mutable_progress() = held->progress;
  if (!held->transfer.empty())
    x.mutable_progress()->set_message(held->transfer);
  x.set_checkpoint_refused(held->checkpoint_refused);
  x.set_checkpoint_upload(held->checkpoint_upload);
  x.set_drain_wait(held->drain_wait);
  x.set_estimated_end_ms(estimate_end(*held));
  if (held->usage)
    *x.mutable_usage() = *held->usage;
  if (x.attempts_size() == 0)
    return;
  auto& last = *x.mutable_attempts(x.attempts_size() - 1);
  if (last.number() != x.attempt())
    return;
  last.set_started_ms(held->started_ms);
  last.set_outcome(x.state());
  last.set_peak_memory_bytes(held->peak_bytes);
  last.set_cpu_ms(x.usage().cpu_ms());
  if (held->resumed_bytes >= 0 || held->started_ms != 0)
    last.set_resumed_bytes(held->resumed_bytes);
  *last.mutable_progress() = held->progress;
}

void merge_live_ranks(const lease_book& book, proto::Task& x) {
  for (auto& rank : *x.mutable_gang()->mutable_ranks()) {
    auto id = parse_task_id(rank.id());
    auto* held = id ? book.find({id.value(), x.attempt()}) : nullptr;
    if (held && held->started && rank.state() == proto::LEASED)
      rank.set_state(proto::RUNNING);
  }
}

void note_idle_tasks(const lease_book& book, int64_t now_ms,
                     proto::CountsReply& out) {
  auto idle = book.select([&](auto& x) {
    return x.usage && x.transfer.empty()
           && x.usage->active_ms() <= now_ms - long_idle_ms;
  });
  for (auto& [product, all] : group_by_product(idle)) {
    auto id = to_string(all.front().task);
    auto& x = *out.add_concerns();
    x.set_weight(proto::Concern::NOTICE);
    x.set_since_ms(book.find(all.front())->usage->active_ms());
    x.set_text("task " + id + and_n_more_suffix(all)
               + " has used no CPU and written nothing for over an hour");
    x.set_hint("coppice task " + id);
    x.set_about("/v1/tasks/" + id);
  }
}

void warn_of_unsaved(const lease_book& book, proto::CountsReply& out) {
  for (auto& [product, all] : group_by_product(book.unsaved())) {
    auto id = to_string(all.front().task);
    auto& x = *out.add_concerns();
    x.set_weight(proto::Concern::WARNING);
    x.set_text("the last checkpoint of task " + id
               + (all.size() > 1
                    ? " and of " + std::to_string(all.size() - 1) + " more"
                    : "")
               + " was refused: " + book.find(all.front())->checkpoint_refused);
    x.set_hint("coppice task " + id);
    x.set_about("/v1/tasks/" + id);
  }
}

std::vector<attempt_key> count_parent_slots(const lease_book& book,
                                            proto::CountsReply& out) {
  // A task that polls for other tasks still uses a little CPU.
  auto is_waiting = [](auto& x) {
    return x.has_used_token && x.usage && x.usage->cpus() < 0.2;
  };
  auto parents = book.select(is_waiting);
  for (auto& key : parents)
    (*out.mutable_parent_slots())[key.task.product]
      += book.find(key)->usage->booked_cpus();
  out.set_parents(static_cast<uint32_t>(parents.size()));
  return parents;
}

} // namespace coppice
