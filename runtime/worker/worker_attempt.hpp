// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/dispatch/slot_pool.hpp"
#include "runtime/invariant.hpp"
#include "runtime/worker/attempt_phase.hpp"
#include "runtime/worker/checkpoint_transfers.hpp"
#include "runtime/worker/eviction_list.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

namespace coppice {

/// The order that an attempt has got to stop.
struct attempt_stop {
  using time_point = std::chrono::steady_clock::time_point;

  proto::Reason reason = proto::REASON_UNSPECIFIED;
  /// When the attempt is abandoned if it has not ended.
  time_point give_up_at = time_point::max();
};

/// An attempt on this node, from its assignment until nothing of it runs any
/// more and its end is known.
class worker_attempt {
public:
  // -- member types -----------------------------------------------------------

  using time_point = std::chrono::steady_clock::time_point;

  // -- constructors, destructors, and assignment operators --------------------

  explicit worker_attempt(const attempt_key& id)
    : key(id),
      run_key(id),
      checkpoints(id) {}

  // -- phases -----------------------------------------------------------------

  attempt_phase phase() const {
    return phase_;
  }

  /// Changes the phase. Entering the current phase does nothing.
  void enter(attempt_phase next) {
    COPPICE_AUDIT(next == phase_ || can_enter(phase_, next));
    phase_ = next;
  }

  /// Enters the phase `flushing`.
  void defer_end(proto::FinishCommand::Item end) {
    enter(attempt_phase::flushing);
    deferred_end_
      = std::make_unique<proto::FinishCommand::Item>(std::move(end));
  }

  /// @pre The phase is `flushing`.
  const proto::FinishCommand::Item& deferred_end() const {
    COPPICE_ASSERT(deferred_end_ != nullptr);
    return *deferred_end_;
  }

  // -- properties -------------------------------------------------------------

  /// Returns whether its function or command has been started.
  bool was_started() const {
    return phase_ >= attempt_phase::preparing;
  }

  bool is_command() const {
    return spec->kind() == "exec";
  }

  /// Returns whether it has done no work that stopping it would lose. A
  /// function has nothing to prepare, so it works from its start.
  bool is_waiting_to_run() const {
    return !was_started()
           || (phase_ == attempt_phase::preparing && is_command());
  }

  /// Returns whether nothing of it runs, and only its checkpoint is left.
  bool awaits_checkpoint() const {
    return phase_ == attempt_phase::checkpointing
           || phase_ == attempt_phase::flushing;
  }

  /// Returns whether it runs, and has neither been told to stop nor dropped.
  bool is_working() const {
    return (phase_ == attempt_phase::preparing
            || phase_ == attempt_phase::running)
           && !stop && !dropped;
  }

  /// Returns whether a new attempt could take over its command.
  bool has_command_to_offer() const {
    return (phase_ == attempt_phase::running
            || phase_ == attempt_phase::storing)
           && is_command() && !exclusive && !stop && !dropped && !abandoned;
  }

  /// Returns why it was told to stop; unspecified if it was not.
  proto::Reason stop_reason() const {
    return stop ? stop->reason : proto::REASON_UNSPECIFIED;
  }

  // -- from its assignment ----------------------------------------------------

  /// Changes if a new attempt takes over its command.
  attempt_key key;

  /// The key in the events of its function or command.
  const attempt_key run_key;

  /// See `Assignment`.
  uint32_t reusable_from = 0;
  std::shared_ptr<const proto::TaskSpec> spec;
  bool exclusive = false;
  /// The launcher keeps its command for the next incarnation.
  bool adoptable = false;
  /// See `Assignment`.
  bool may_regenerate = false;

  // -- its slot ---------------------------------------------------------------

  /// What it takes; the devices are known once it has a slot.
  booking booked;
  /// When it is given back if it is still queued.
  time_point slot_deadline;
  time_point got_slot_at;

  /// Its outputs have found the store full.
  bool awaits_store = false;

  // -- stopping ---------------------------------------------------------------

  eviction_list evictions;
  /// For its end, if it is stopped for the eviction TASK_REGENERATED.
  std::unique_ptr<proto::RegenerationRow> regeneration;
  std::optional<attempt_stop> stop;
  /// Its lease is gone: it is killed, and its end is not reported.
  bool dropped = false;
  /// Its end was reported although it has not ended. It keeps its slot.
  bool abandoned = false;

  /// A drain waits for its next restart files.
  bool delays_drain = false;

  // -- its work on this node
  // ----------------------------------------------------

  std::optional<proto::TakenOver> taken_over;

  folder_use folder = folder_use::none;

  /// The node has reconnected to offer its command.
  bool was_offered = false;

  // -- checkpoints ------------------------------------------------------------

  checkpoint_transfers checkpoints;

private:
  attempt_phase phase_ = attempt_phase::queued;

  std::unique_ptr<proto::FinishCommand::Item> deferred_end_;
};

} // namespace coppice
