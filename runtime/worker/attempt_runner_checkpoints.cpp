// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Downloads and uploads checkpoints, and handles a new or lost connection.

#include "runtime/lease/attempt_end.hpp"
#include "runtime/refusal.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/worker/attempt_runner.hpp"

#include <utility>

namespace coppice {

// -- the connection -----------------------------------------------------------

void attempt_runner::on_connected(worker_step& step,
                                  const proto::Welcome& welcome) {
  for (auto& x : welcome.accepted())
    assign(step, x);
  for (auto& ref : welcome.missing())
    drop(step, to_attempt_key(ref));
  for (auto& ref : welcome.obsolete())
    drop(step, to_attempt_key(ref));
  for (auto& ref : welcome.cancelled())
    stop(step, to_attempt_key(ref), proto::CANCEL_REQUESTED);
  if (change_limits(step, welcome.limits()))
    save_limits(step);
  // Skip some version numbers, because chunks of an earlier incarnation may
  // still be in transit.
  constexpr uint32_t gap = 1'000;
  for (auto& saved : welcome.saved())
    if (auto* x = find(to_attempt_key(saved.ref())))
      x->checkpoints.continue_after(saved.version() + gap);
  is_connected_ = true;
  for (auto& [key, x] : attempts_) {
    x.checkpoints.restart();
    transfer_chunk(step, x);
  }
}

void attempt_runner::on_disconnected(worker_step& step) {
  is_connected_ = false;
  needs_hello_ = false;
  table_.connection_lost();
  reserve(step, {});
}

void attempt_runner::transfer_chunk(worker_step& step, worker_attempt& x) {
  if (!is_connected_)
    return;
  if (auto request = x.checkpoints.take_load_request())
    return step.add(worker_actions::load_chunk{std::move(*request)});
  auto chunk = x.checkpoints.take_chunk();
  if (!chunk)
    return;
  chunk->set_keeps_last(resumes(x.spec->exec()));
  if (chunk->has_info())
    chunk->set_sent_ms(step.wall_ms);
  worker_actions::save_chunk out{x.key, {}};
  out.request.set_node(options_.node);
  *out.request.mutable_chunk() = std::move(*chunk);
  step.add(std::move(out));
}

// -- loading ------------------------------------------------------------------

void attempt_runner::load_checkpoint(worker_step& step, worker_attempt& x) {
  if (auto begun = x.checkpoints.begin_download(); !begun)
    return on_load_failed(step, x, begun.error());
  if (!x.checkpoints.is_downloading())
    return start_or_block(step, x);
  // On a slow link, this may take longer than a leader waits for a report.
  table_.transfers(x.key, "fetching its checkpoint");
  transfer_chunk(step, x);
}

void attempt_runner::on_chunk_loaded(worker_step& step, const attempt_key& key,
                                     const proto::CheckpointChunk& chunk) {
  auto* x = find(key);
  if (!x || !x->checkpoints.is_downloading())
    return;
  if (auto added = x->checkpoints.add_chunk(chunk); !added)
    return on_load_failed(step, *x, added.error());
  if (x->checkpoints.is_downloading())
    return transfer_chunk(step, *x);
  table_.transfers(key, "");
  start_or_block(step, *x);
}

void attempt_runner::on_load_failed(worker_step& step, worker_attempt& x,
                                    const error& why) {
  step.write_log(log::level::warn, "cannot load the checkpoint of {}: {}",
                 to_string(x.key), why.message);
  table_.transfers(x.key, "");
  switch (why.code) {
    case ec::fenced:
      return drop(step, x.key);
    case ec::invalid_argument:
    case ec::not_found:
    case ec::corrupt_store:
      // The checkpoint is gone for good: better to start over than not at all.
      x.checkpoints.set_resumed_bytes(-1);
      return start_or_block(step, x);
    default: {
      auto end = failed("no_checkpoint", why.message);
      // Mark the attempt as started so that it counts as a try; otherwise it
      // would be retried without a delay.
      end.set_started(true);
      finish(step, x, std::move(end));
    }
  }
}

// -- saving -------------------------------------------------------------------

void attempt_runner::on_chunk_saved(worker_step& step, const attempt_key& key,
                                    const proto::CheckpointOutcome& outcome) {
  auto* x = find(key);
  if (!x || !x->checkpoints.is_uploading())
    return;
  if (!outcome.has_error())
    return x->checkpoints.confirm_chunk() ? end_upload(step, *x, ok())
                                          : transfer_chunk(step, *x);
  switch (auto code = code_of(outcome.error())) {
    case ec::fenced:
      step.write_log(log::level::warn,
                     "finds that attempt {} is no longer the current one",
                     to_string(key));
      return on_lease_lost(step, key);
    case ec::overloaded:
      return x->checkpoints.retry_chunk(); // At the next tick.
    default:
      end_upload(step, *x, error{code, outcome.error().message()});
  }
}

void attempt_runner::end_upload(worker_step& step, worker_attempt& x,
                                const result<>& outcome) {
  table_.checkpoint_refused(x.key, outcome ? x.checkpoints.last_save_failure()
                                           : outcome.error().message);
  if (!outcome) {
    step.write_log(log::level::warn, "cannot save a checkpoint of {}: {}",
                   to_string(x.key), outcome.error().message);
    withdraw(step, x, proto::PREEMPTED);
  }
  if (!outcome && x.folder == folder_use::saved_work)
    x.folder = folder_use::unsaved_work;
  auto is_saved = outcome && !x.checkpoints.is_replay() && !x.delays_drain;
  x.checkpoints.end_upload();
  transfer_chunk(step, x);
  // Stop an evicted attempt even if a newer checkpoint is queued: there may
  // always be another one.
  if (is_saved && stop_evicted(step, x, x.evictions.due_when_durable()))
    return;
  if (x.checkpoints.is_uploading())
    return;
  if (x.phase() == attempt_phase::flushing)
    finish(step, x, x.deferred_end());
  else
    step.add(worker_actions::confirm_checkpoint{x.key, outcome});
}

} // namespace coppice
