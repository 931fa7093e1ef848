// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the EXECUTOR that transfers checkpoints.

#include "actors/worker/executor.hpp"
#include "runtime/lease/attempt_end.hpp"
#include "runtime/os/log.hpp"
#include "runtime/spec/task_files.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

using namespace std::chrono_literals;

result<> to_result(const proto::Error& x) {
  return error{static_cast<ec>(x.code()), x.message()};
}

} // namespace

// -- loading ------------------------------------------------------------------

void executor_state::load_checkpoint(attempt_map::iterator i) {
  auto& [key, x] = *i;
  if (auto begun = x.checkpoints.begin_download(); !begun)
    return load_failed(i, begun.error());
  if (!x.checkpoints.is_downloading())
    return ready(i);
  // On a slow link, this may take longer than a leader waits for a report.
  table.transfers(key, "fetching its checkpoint");
  ask_for_chunk(i);
}

void executor_state::ask_for_chunk(attempt_map::iterator i) {
  auto& [key, x] = *i;
  auto ask = connected() ? x.checkpoints.take_load_request() : std::nullopt;
  if (!ask)
    return;
  auto serial = link.serial;
  self
    ->request(link.tracker, caf::duration{options.chunk_timeout},
              std::move(*ask))
    .then(
      [this, serial, k = key](const proto::CheckpointChunk& chunk) {
        if (serial == link.serial)
          on_chunk(k, chunk);
      },
      [this, serial](caf::error& err) {
        if (serial == link.serial)
          lose("a checkpoint was not sent: " + self->system().render(err));
      });
}

void executor_state::on_chunk(const attempt_key& key,
                              const proto::CheckpointChunk& chunk) {
  auto i = live.find(key);
  if (i == live.end() || !i->second.checkpoints.is_downloading())
    return;
  auto& x = i->second;
  if (auto added = x.checkpoints.add_chunk(chunk); !added)
    return load_failed(i, added.error());
  if (x.checkpoints.is_downloading())
    return ask_for_chunk(i);
  table.transfers(key, "");
  ready(i);
}

void executor_state::load_failed(attempt_map::iterator i, const error& why) {
  auto& [key, x] = *i;
  log::warn("{} cannot load the checkpoint of {}: {}", label(), to_string(key),
            why.message);
  table.transfers(key, "");
  switch (why.code) {
    case ec::fenced:
      drop(attempt_key{key});
      return;
    case ec::invalid_argument:
    case ec::not_found:
    case ec::corrupt_store:
      // The checkpoint is gone for good: better to start over than not at all.
      x.checkpoints.set_resumed_bytes(-1);
      ready(i);
      return;
    default: {
      auto end = failed("no_checkpoint", why.message);
      // Makes it count, or it would be retried without a pause.
      end.set_started(true);
      ended(i, std::move(end));
    }
  }
}

// -- saving -------------------------------------------------------------------

void executor_state::save_checkpoint(attempt_map::iterator i,
                                     run_checkpoint what) {
  auto& [key, x] = *i;
  if (x.dropped)
    return;
  x.checkpoints.save(std::move(what));
  send_chunk(i);
}

void executor_state::send_chunk(attempt_map::iterator i) {
  auto& [key, x] = *i;
  auto chunk = connected() ? x.checkpoints.take_chunk() : std::nullopt;
  if (!chunk)
    return;
  proto::SaveCheckpoint save;
  save.set_node(options.node);
  *save.mutable_chunk() = std::move(*chunk);
  save.mutable_chunk()->set_keeps_last(resumes(x.spec->exec()));
  auto serial = link.serial;
  self
    ->request(link.tracker, caf::duration{options.chunk_timeout},
              std::move(save))
    .then(
      [this, serial, k = key](const proto::CheckpointOutcome& outcome) {
        if (serial == link.serial)
          on_chunk_saved(k, outcome);
      },
      [this, serial](caf::error& err) {
        if (serial == link.serial)
          lose("a checkpoint was not stored: " + self->system().render(err));
      });
}

void executor_state::on_chunk_saved(const attempt_key& key,
                                    const proto::CheckpointOutcome& outcome) {
  auto i = live.find(key);
  if (i == live.end() || !i->second.checkpoints.is_uploading())
    return;
  auto& x = i->second;
  if (outcome.has_error()) {
    x.checkpoints.retry_chunk();
    auto said = to_result(outcome.error());
    if (said.error().code == ec::fenced) {
      log::warn("{} stops attempt {}: it is no longer the current one", label(),
                to_string(key));
      drop(key);
      return;
    }
    // The next leader gets all of it again.
    if (said.error().code == ec::not_leader
        || said.error().code == ec::deadline_exceeded)
      return lose("a checkpoint was not stored: " + said.error().message);
    if (said.error().code != ec::overloaded)
      checkpoint_done(i, said);
    return;
  }
  if (x.checkpoints.confirm_chunk())
    checkpoint_done(i, ok());
  else
    send_chunk(i);
}

void executor_state::checkpoint_done(attempt_map::iterator i,
                                     const result<>& outcome) {
  auto& [key, x] = *i;
  table.checkpoint_refused(key, outcome ? "" : outcome.error().message);
  if (!outcome)
    log::warn("{} cannot save a checkpoint of {}: {}", label(), to_string(key),
              outcome.error().message);
  if (!outcome)
    x.evictions.withdraw(proto::PREEMPTED);
  x.checkpoints.end_upload();
  send_chunk(i);
  // Do not wait for the next checkpoint: there may always be another one.
  if (outcome && stop_evicted(x, x.evictions.due_when_durable()))
    return;
  if (x.checkpoints.is_uploading())
    return;
  if (x.phase() == attempt_phase::flushing)
    return ended(i, x.deferred_end());
  if (x.has_control())
    controls.at(x.key)->checkpoint_saved(outcome);
}

void executor_state::resume_transfers() {
  for (auto i = live.begin(); i != live.end(); ++i) {
    i->second.checkpoints.restart();
    ask_for_chunk(i);
    send_chunk(i);
  }
}

void executor_state::repeat_chunks() {
  for (auto i = live.begin(); i != live.end(); ++i)
    send_chunk(i);
}

// -- while the node stops -----------------------------------------------------

void executor_state::give_up_checkpoints() {
  for (auto& [key, x] : live) {
    if (!x.awaits_checkpoint() || x.dropped || x.abandoned || stays(x))
      continue;
    log::warn("{} loses the last checkpoint of {}: the node stops", label(),
              to_string(key));
    table.checkpoint_refused(
      key, "its node stopped before it was stored (keeper.stop_timeout)");
    x.abandoned = true;
    finish(key, x,
           x.phase() == attempt_phase::flushing
             ? x.deferred_end()
             : stopped(proto::NODE_STOPPED, {}));
  }
}

} // namespace coppice
