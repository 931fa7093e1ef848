// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/runs/piece_cursor.hpp"
#include "runtime/batch.hpp"
#include "storage/rows/task_tables.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

namespace coppice {

/// Decides on the pieces of the jobs that have `JobRow::has_turns`, and on the
/// ends of those jobs. All its state comes from the tables. Jobs are served
/// round-robin, and a job is read only after something has changed.
///
/// A batch from `next` goes through `add_keys` if it has unkeyed turns, then
/// through `complete` to the log, and back to `answered`.
class piece_planner {
public:
  /// @param window Maximum number of pieces of one job that wait for a node.
  piece_planner(const batch_limit& batch, uint32_t window)
    : batch_(batch),
      window_(window) {
    // nop
  }

  // -- modifiers --------------------------------------------------------------

  /// Records that a job has changed, and which of its pieces have.
  void changed(const task_id& run, const task_id& job,
               std::span<const uint32_t> pieces = {});

  /// Reads a job again, if it is known from `changed` and has not ended since.
  void enqueue(const task_id& id, std::span<const uint32_t> pieces = {});

  /// Adds the next batches to *out*.
  /// @returns The run whose rows could not be read, if any.
  std::optional<task_id> next(const table_view& view,
                              std::vector<piece_batch>& out);

  /// Decides which pieces of a batch are reused, and returns its command.
  proto::Command complete(const table_view& view, piece_batch x) const;

  /// Processes the outcome of a batch, which is empty if there is none.
  /// @returns false if anything was refused: call `changed` after a delay.
  bool answered(const task_id& job, uint32_t round,
                const proto::Outcome& outcome);

  // -- properties -------------------------------------------------------------

  /// Returns whether `next` can do anything before another answer arrives.
  bool has_more() const;

private:
  struct live_job {
    task_id run;
    std::optional<piece_cursor> cursor{};
    /// The jobs in its `each`.
    std::vector<task_id> sources{};
    bool is_queued = false;
  };

  /// Reads a slice of one job's pieces.
  /// @returns The number of pieces that were read.
  size_t visit(const table_view& view, const task_id& id, live_job& job,
               const proto::TaskRow& row, std::vector<piece_batch>& out);

  /// Returns how many pieces the jobs in `each` have passed. A job stays behind
  /// them, so that it does not read pieces whose sources have no rows yet.
  uint32_t end_of_sources(const piece_rules& rules, uint32_t count) const;

  void enqueue_followers(const task_id& id,
                         std::span<const uint32_t> pieces = {});

  void set_sources(const task_id& id, live_job& job, std::vector<task_id> xs);

  batch_limit batch_;

  uint32_t window_;

  std::map<task_id, live_job> jobs_;

  /// The live jobs that name a job in `each`.
  std::map<task_id, std::set<task_id>> followers_;

  std::deque<task_id> queue_;

  size_t unanswered_ = 0;
};

/// Returns whether a run or a distributed job, or a run that contains it, is
/// paused or waits for a dependency.
bool are_parts_held(const table_view& view, task_id id, proto::TaskRow row);

} // namespace coppice
