// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/tls.pb.h"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace coppice::state_machine {

/// Parameters of a restore.
struct restore_terms {
  /// Wall clock, Unix time in milliseconds. New numbers are derived from it,
  /// because they must also differ from those that an earlier restore of the
  /// same backup led to.
  int64_t now_ms = 0;
  /// Random number that identifies this restore; not 0.
  uint64_t lineage = 0;
  /// Member number of the manager that starts the cluster again.
  uint64_t member = 0;
  /// How long a worker may continue an exclusive attempt without its manager.
  std::chrono::milliseconds lease{0};
  /// Called before the due times up to `now_ms` are skipped, unless it is null.
  void (*before_skipping_triggers)(table_view&, int64_t now_ms) = nullptr;
  /// Revocations that the node has saved; only for the cluster group.
  proto::TrustRow revocations{};
};

/// What a restore has found, in numbers of tasks.
struct restore_counts {
  uint64_t tasks = 0;
  /// Tasks that have not ended.
  uint64_t unfinished = 0;
  /// Tasks that were leased when the backup was made.
  uint64_t interrupted = 0;
  /// Tasks that the restore has paused; see `hold_after_restore`.
  std::vector<task_id> paused;
};

/// Turns the tables of a backup into those of a cluster that starts over.
/// Whatever cannot be read becomes the failure of the view.
class restoration {
public:
  // -- constructors, destructors, and assignment operators --------------------

  explicit restoration(const restore_terms& terms) : terms_(terms) {
    // nop
  }

  // -- modifiers --------------------------------------------------------------

  /// First step: ends all leases, raises the numbers of tasks, and erases the
  /// managers.
  void begin(table_view& view);

  /// All further steps: raises the attempt numbers of *limit* tasks in each
  /// step, ordered by id, and pauses those that must never start twice.
  /// @returns Whether there may be more tasks.
  bool go_on(table_view& view, size_t limit);

  // -- properties -------------------------------------------------------------

  const restore_counts& counts() const noexcept {
    return counts_;
  }

private:
  // -- member variables -------------------------------------------------------

  restore_terms terms_;

  restore_counts counts_;

  /// Time from the last entry in the backup to the restore.
  int64_t gap_ms_ = 0;

  /// Last task that was read.
  task_id last_;
};

} // namespace coppice::state_machine
