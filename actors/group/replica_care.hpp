// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/chunks/chunk_gate.hpp"
#include "storage/consensus/lag_watch.hpp"

#include <caf/actor_clock.hpp>

#include <chrono>

namespace coppice {

/// The state with which a STATE_REPLICATOR monitors its own disk and the lag of
/// the other replicas.
struct replica_care {
  using time_point = caf::actor_clock::time_point;

  /// When the disk is checked next.
  time_point look_at{};

  /// Earliest time for the next leadership transfer.
  time_point next_transfer_at{};

  /// Earliest time to fetch damaged chunks again, and the current backoff,
  /// which is 0 while no chunk is damaged.
  time_point repair_at{};
  std::chrono::seconds repair_backoff{0};

  /// Finds the voters that do not keep up with the leader's log.
  lag_watch lags;

  /// Delays a membership change until the new voters have the chunk files.
  chunk_gate gate;

  /// The Raft log is lost or damaged. The actor is ending, and must not vote
  /// meanwhile.
  bool has_lost_log = false;
};

} // namespace coppice
