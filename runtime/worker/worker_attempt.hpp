// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/dispatch/slot_pool.hpp"
#include "runtime/task/checkpoint_transfer.hpp"
#include "runtime/worker/run_event.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

// What the EXECUTOR knows about an attempt.

namespace coppice {

/// How long a command that must go, and has never saved, is waited for.
inline constexpr std::chrono::milliseconds first_save_patience{2'000};

/// An attempt on this node, from its assignment until nothing of it runs any
/// more and its end is known.
struct worker_attempt {
  enum class phase : uint8_t {
    wants_slot,
    /// It has a slot, and its checkpoint is being loaded.
    prepares,
    /// Another attempt of the task must end before it starts.
    waits,
    runs,
  };

  attempt_key key;
  phase at = phase::wants_slot;
  std::shared_ptr<const proto::TaskSpec> spec;
  bool exclusive = false;
  /// The launcher keeps its command for the next incarnation.
  bool adoptable = false;
  /// What it takes; the devices are known once it has a slot.
  booking booked;

  /// When it is given back if it has no slot.
  std::chrono::steady_clock::time_point slot_deadline;
  std::chrono::steady_clock::time_point got_slot_at;
  /// Checkpoint to load once it has a slot.
  std::optional<proto::CheckpointHead> head;
  /// Its code has reported that it runs.
  bool has_started = false;
  /// Only its outputs are left to store.
  bool is_done = false;
  /// See `Assignment`.
  bool may_regenerate = false;
  /// Why it is to be regenerated as soon as it can be saved.
  std::optional<proto::RegenerationRow> regeneration;
  /// Since when it is to move aside as soon as it can be saved.
  std::optional<std::chrono::steady_clock::time_point> preempted_at;
  /// Whether it was dropped: its end is not reported.
  bool dropped = false;
  /// Why it was told to stop.
  proto::Reason stop = proto::REASON_UNSPECIFIED;
  /// When its end is reported even if its thread has not ended.
  std::optional<std::chrono::steady_clock::time_point> give_up_at;
  /// Whether its end was reported although its thread had not ended.
  bool abandoned = false;
  /// Size of the checkpoint it started from, or -1.
  int64_t resumed_bytes = -1;

  // -- checkpoints ------------------------------------------------------------

  std::optional<std::string> checkpoint;
  std::optional<checkpoint_download> download;
  std::optional<checkpoint_upload> upload;
  /// Whether a chunk is in transit, in either direction.
  bool transfer_in_flight = false;
  /// Latest checkpoint that arrived while another was being saved.
  std::optional<run_checkpoint> next_checkpoint;
  uint32_t checkpoint_version = 0;
  /// Its failure, reported when its checkpoint is durable.
  std::optional<proto::FinishCommand::Item> end;
  /// Its process has ended, and its checkpoint is being put into the store.
  bool stores_checkpoint = false;
  /// While the node stops: until when it is waited for to name a checkpoint.
  std::optional<std::chrono::steady_clock::time_point> save_by;

  /// Returns whether a function or a command was started for it.
  bool has_control() const {
    return at == phase::runs && spec->kind() != "sleep";
  }

  /// Returns whether it is known to save checkpoints.
  bool has_saved() const {
    return checkpoint_version > 0 || resumed_bytes >= 0;
  }

  /// Returns whether nothing of it runs, and only its checkpoint is left.
  bool awaits_checkpoint() const {
    return end || stores_checkpoint;
  }
};

/// What is left of an attempt until its end is acknowledged.
struct attempt_remains {
  /// 0 unless the launcher keeps its command.
  uint64_t launch_id = 0;
  bool has_succeeded = false;
};

} // namespace coppice
