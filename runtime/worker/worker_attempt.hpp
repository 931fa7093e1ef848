// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/dispatch/slot_pool.hpp"
#include "runtime/invariant.hpp"
#include "runtime/worker/attempt_phase.hpp"
#include "runtime/worker/attempt_timer.hpp"
#include "runtime/worker/checkpoint_transfers.hpp"
#include "runtime/worker/eviction_list.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

namespace coppice {

/// A stop order that an attempt has received.
struct attempt_stop {
  using time_point = std::chrono::steady_clock::time_point;

  proto::Reason reason = proto::REASON_UNSPECIFIED;
  /// When the attempt is abandoned if it has not ended.
  time_point give_up_at = time_point::max();
};

/// What only a rank of a gang has.
struct rank_state {
  std::shared_ptr<const proto::RankInfo> info;

  /// What the leader has been told last.
  proto::RankReport report{};

  /// For rank 0: the order behind its eviction `RANK_STOPPED`.
  proto::RankOrder::Save save{};

  /// When its command exited by itself.
  std::optional<std::chrono::steady_clock::time_point> exited_at{};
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

  /// Returns whether it is a rank of a gang other than rank 0.
  bool is_later_rank() const {
    return rank && rank->info->number() > 0;
  }

  /// Returns whether the attempt has not started any work that a stop would
  /// lose. A function needs no preparation, so it counts as working once it is
  /// started.
  bool is_waiting_to_run() const {
    return !was_started()
           || (phase_ == attempt_phase::preparing && is_command());
  }

  /// Returns whether the attempt has stopped running, and only its last
  /// checkpoint remains to be saved.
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
           && is_command() && !exclusive && !rank && !stop && !dropped
           && !abandoned;
  }

  /// Returns why it was told to stop; unspecified if it was not.
  proto::Reason stop_reason() const {
    return stop ? stop->reason : proto::REASON_UNSPECIFIED;
  }

  // -- from its assignment ----------------------------------------------------

  /// The task and the attempt number. Changes if a new attempt takes over the
  /// command.
  attempt_key key;

  /// The key that the attempt started with, which the events of its function or
  /// command keep using.
  const attempt_key run_key;

  /// The lowest attempt number whose folder may be taken over; 0 for none.
  uint32_t reusable_from = 0;

  /// Attempts with a lower number began before the last change of the task.
  uint32_t unchanged_from = 0;
  std::shared_ptr<const proto::TaskSpec> spec;
  /// See `Assignment`.
  std::string owner;
  bool exclusive = false;
  /// The launcher keeps its command for the next incarnation.
  bool adoptable = false;
  /// The worker may restart the attempt when it is about to run out of memory.
  bool may_regenerate = false;
  /// See `Assignment`.
  bool fills_gap = false;

  /// See `Assignment`.
  bool takes_undeclared = false;

  /// See `run_succeeded` and `run_ended`.
  bool has_uploads = false;
  bool has_left_files = true;

  std::unique_ptr<rank_state> rank;

  // -- its slot ---------------------------------------------------------------

  /// The resources that the attempt needs; the devices are known once it has a
  /// slot.
  booking booked;
  /// If the attempt is still queued at this time, it is given back to the
  /// manager.
  time_point slot_deadline;
  time_point got_slot_at;

  /// The attempt's outputs wait because the file store is full.
  bool awaits_store = false;

  // -- stopping ---------------------------------------------------------------

  attempt_timer timer;

  eviction_list evictions;
  /// The reason for a requested regeneration, which is reported with the
  /// attempt's end.
  std::unique_ptr<proto::RegenerationRow> regeneration;
  std::optional<attempt_stop> stop;
  /// The lease is lost: the attempt is killed, and its end is not reported.
  bool dropped = false;
  /// The attempt was reported as ended although it is still running. It keeps
  /// its slot.
  bool abandoned = false;
  /// The launcher was told to forget its command before it had ended. The
  /// command may start only later, so the end repeats that.
  uint64_t released_launch_id = 0;

  /// A drain waits for the command to write its restart files again.
  bool delays_drain = false;

  // -- its work on this node --------------------------------------------------

  std::optional<proto::TakenOver> taken_over;

  folder_use folder = folder_use::none;

  /// The node has reconnected to offer this command to the leader, after its
  /// lease was lost.
  bool was_offered = false;

  // -- checkpoints ------------------------------------------------------------

  checkpoint_transfers checkpoints;

private:
  attempt_phase phase_ = attempt_phase::queued;

  std::unique_ptr<proto::FinishCommand::Item> deferred_end_;
};

} // namespace coppice
