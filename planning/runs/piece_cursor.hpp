// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/runs/piece_rules.hpp"
#include "runtime/batch.hpp"
#include "storage/rows/task_tables.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

class work_keys;

/// Turns for pieces of one job, or the end of that job.
struct piece_batch {
  task_id run;
  task_id job;
  /// Has the turns that need no files.
  proto::PieceTurnsCommand::Job command{};
  /// Turns that need `add_keys`.
  std::vector<proto::PieceTurn> unkeyed{};
  std::shared_ptr<work_keys> keys{};
};

/// Tracks which pieces still need a turn in one round of a job. It passes over
/// the pieces once. A piece that it has passed is read again only when that
/// piece or one of its sources changes, and once more before the job ends.
class piece_cursor {
public:
  /// @param window Maximum number of pieces that wait for a node.
  piece_cursor(const task_id& id, uint32_t round, const batch_limit& batch,
               uint32_t window);

  // -- modifiers --------------------------------------------------------------

  /// Reads the job's spec, unless this version of it is known.
  void read_spec(const table_view& view, const proto::TaskRow& row);

  /// Records that a piece or one of its sources has changed.
  void changed(uint32_t piece);

  /// Passes a slice of the pieces before *end*.
  /// @returns The number of pieces that were read.
  size_t advance(const piece_rules& rules, uint32_t end);

  /// Returns the next batch, if there is one. Only one is unanswered at a time.
  /// @param work Grows by the number of pieces that were read.
  std::optional<piece_batch> next(const table_view& view,
                                  const proto::TaskRow& row,
                                  const piece_rules& rules, size_t& work);

  /// Adds to the batch's command the turns that have got their keys.
  void complete(const table_view& view, piece_batch& x) const;

  /// Records that the last batch was accepted or refused.
  void answered();

  // -- properties -------------------------------------------------------------

  uint32_t round() const {
    return round_;
  }

  /// Returns how many pieces it has passed.
  uint32_t position() const {
    return position_;
  }

  const proto::TaskSpec& spec() const {
    return spec_;
  }

private:
  /// The last pass over the pieces.
  struct final_pass {
    /// `JobRow::piece_changes` when the pass began.
    uint64_t changes = 0;
    uint32_t position = 0;
    proto::PieceDigests digests{};
  };

  /// Reads a slice of the pieces that the job had before its current ones.
  /// @returns Whether all have been read.
  bool find_checkpoints(const table_view& view, const proto::TurnNotes& notes,
                        size_t& work);

  /// Adds turns for up to *limit* pieces in `open_`.
  void take_open(const piece_rules& rules, size_t limit, piece_batch& out,
                 size_t& work);

  /// Checks a slice of the pieces.
  /// @returns Whether all have been checked, and none needs a turn.
  bool verify(const table_view& view, const proto::TaskRow& row,
              const piece_rules& rules, size_t& work);

  task_id id_;

  uint32_t round_;

  batch_limit batch_;

  uint32_t window_;

  proto::TaskSpec spec_;

  uint32_t spec_revision_ = 0;

  std::shared_ptr<work_keys> keys_;

  uint32_t position_ = 0;

  /// Passed pieces that may need a turn.
  std::set<uint32_t> open_;

  /// The pieces of the unanswered batch, if there is one.
  std::optional<std::vector<uint32_t>> proposed_;

  std::optional<final_pass> final_;

  /// The job's former pieces that have checkpoints, by their keys.
  std::map<std::string, task_id> checkpoints_;

  uint32_t old_position_ = 0;
};

} // namespace coppice
