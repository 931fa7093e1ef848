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

void executor_state::load_checkpoint(attempt_map::iterator i,
                                     const proto::CheckpointHead& head) {
  if (!head.tree().empty()) {
    i->second.resumed_bytes = static_cast<int64_t>(head.size());
    return ready(i); // EXEC_HOST fetches it.
  }
  auto download = checkpoint_download::start(head);
  if (!download) {
    load_failed(i, download.error());
    return;
  }
  i->second.resumed_bytes = static_cast<int64_t>(head.size());
  i->second.download.emplace(std::move(download.value()));
  // On a slow link, this may take longer than a leader waits for a word.
  table.transfers(i->first, "fetching its checkpoint");
  ask_for_chunk(i);
}

void executor_state::ask_for_chunk(attempt_map::iterator i) {
  auto& [key, x] = *i;
  if (!connected() || x.transfer_in_flight)
    return;
  x.transfer_in_flight = true;
  proto::LoadCheckpoint ask;
  assign_ref(*ask.mutable_ref(), key);
  *ask.mutable_head() = x.download->head();
  ask.set_chunk(x.download->next());
  auto serial = link.serial;
  self
    ->request(link.tracker, caf::duration{options.chunk_timeout},
              std::move(ask))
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
  if (i == live.end() || !i->second.download)
    return;
  auto& x = i->second;
  x.transfer_in_flight = false;
  auto outcome = chunk.has_error() ? to_result(chunk.error())
                                   : x.download->add(chunk.data());
  if (!outcome) {
    load_failed(i, outcome.error());
    return;
  }
  if (!x.download->complete()) {
    ask_for_chunk(i);
    return;
  }
  x.checkpoint = x.download->take();
  table.transfers(key, "");
  x.download.reset();
  ready(i);
}

void executor_state::load_failed(attempt_map::iterator i, const error& why) {
  auto& [key, x] = *i;
  log::warn("{} cannot load the checkpoint of {}: {}", label(), to_string(key),
            why.message);
  x.download.reset();
  table.transfers(key, "");
  switch (why.code) {
    case ec::fenced:
      drop(attempt_key{key});
      return;
    case ec::invalid_argument:
    case ec::not_found:
    case ec::corrupt_store:
      // The checkpoint is gone for good: better to start over than not at all.
      x.resumed_bytes = -1;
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
  if (x.upload) {
    // Only the latest matters.
    x.next_checkpoint = std::move(what);
    return;
  }
  if (what.tree)
    x.upload.emplace(key, ++x.checkpoint_version, std::move(*what.tree),
                     std::move(what.progress));
  else
    x.upload.emplace(key, ++x.checkpoint_version, std::move(what.bytes),
                     std::move(what.progress));
  send_chunk(i);
}

void executor_state::send_chunk(attempt_map::iterator i) {
  auto& [key, x] = *i;
  if (!connected() || x.transfer_in_flight)
    return;
  x.transfer_in_flight = true;
  proto::SaveCheckpoint save;
  save.set_node(options.node);
  *save.mutable_chunk() = x.upload->chunk();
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
  if (i == live.end() || !i->second.upload)
    return;
  auto& x = i->second;
  x.transfer_in_flight = false;
  if (outcome.has_error()) {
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
  if (x.upload->stored())
    checkpoint_done(i, ok());
  else
    send_chunk(i);
}

void executor_state::checkpoint_done(attempt_map::iterator i,
                                     const result<>& outcome) {
  auto& [key, x] = *i;
  x.upload.reset();
  table.checkpoint_refused(key, outcome ? "" : outcome.error().message);
  if (!outcome)
    log::warn("{} cannot save a checkpoint of {}: {}", label(), to_string(key),
              outcome.error().message);
  if (!outcome)
    x.preempted_at.reset();
  // Do not wait for the next checkpoint: there may always be another one.
  auto leaves = outcome ? reason_to_leave(x) : proto::REASON_UNSPECIFIED;
  if (auto next = std::exchange(x.next_checkpoint, std::nullopt))
    save_checkpoint(i, std::move(*next));
  if (leaves != proto::REASON_UNSPECIFIED)
    return stop_attempt(attempt_key{key}, leaves);
  if (x.upload)
    return;
  if (x.phase() == attempt_phase::flushing)
    return ended(i, x.deferred_end());
  if (x.has_control())
    controls.at(x.key)->checkpoint_saved(outcome);
}

void executor_state::resume_transfers() {
  for (auto i = live.begin(); i != live.end(); ++i) {
    auto& x = i->second;
    if (x.download)
      ask_for_chunk(i);
    if (x.upload) {
      // It is unknown how much of the last upload arrived.
      x.upload->restart(++x.checkpoint_version);
      send_chunk(i);
    }
  }
}

void executor_state::repeat_chunks() {
  for (auto i = live.begin(); i != live.end(); ++i)
    if (i->second.upload)
      send_chunk(i);
}

// -- while the node stops -----------------------------------------------------

void executor_state::ask_before_stop(worker_attempt& x, time_point now) {
  // It saves when it is stopped.
  if (resumes(x.spec->exec())) {
    x.save_by = now;
    return;
  }
  x.save_by = uploads_end - std::min(grace_of(x, now), options.term_grace);
  if (!x.has_saved())
    x.save_by = std::min(*x.save_by, now + first_save_patience);
  controls.at(x.key)->ask_for_checkpoint();
}

void executor_state::stop_unsaved(time_point now) {
  std::vector<attempt_key> late;
  for (auto& [key, x] : live)
    if (x.save_by
        && now >= (x.phase() == attempt_phase::storing ? uploads_end
                                                       : *x.save_by)) {
      x.save_by.reset();
      late.push_back(key);
    }
  for (auto& key : late)
    stop_attempt(key, proto::NODE_STOPPED);
}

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
