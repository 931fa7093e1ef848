// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/lease/live_task.hpp"

namespace coppice {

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
  if (x.attempts_size() == 0)
    return;
  auto& last = *x.mutable_attempts(x.attempts_size() - 1);
  if (last.number() != x.attempt())
    return;
  last.set_started_ms(held->started_ms);
  last.set_outcome(x.state());
  last.set_peak_memory_bytes(held->peak_bytes);
  if (held->resumed_bytes >= 0)
    last.set_resumed_bytes(held->resumed_bytes);
  *last.mutable_progress() = held->progress;
}

void warn_of_unsaved(const lease_book& book, proto::CountsReply& out) {
  auto all = book.unsaved();
  if (all.empty())
    return;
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

} // namespace coppice
