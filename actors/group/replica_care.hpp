// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/chunks/chunk_gate.hpp"
#include "storage/consensus/lag_watch.hpp"

#include <caf/actor_clock.hpp>

#include <chrono>

namespace coppice {

/// What a STATE_REPLICATOR remembers about disks: its own, and those of others.
struct replica_care {
  using time_point = caf::actor_clock::time_point;

  /// When the disk is checked next.
  time_point look_at{};

  /// Earliest time to hand the lead over.
  time_point yield_at{};

  /// Earliest time to fetch damaged chunks, and the pause before it, which is 0
  /// while there are none.
  time_point mend_at{};
  std::chrono::seconds mend_pause{0};

  lag_watch lags;

  chunk_gate gate;

  /// The actor is ending, and must not vote meanwhile.
  bool has_lost_log = false;
};

} // namespace coppice
