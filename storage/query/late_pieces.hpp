// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Pieces whose turn to be queued has not come. They have ids, but no rows.

#include "storage/rows/task_tables.hpp"

#include <optional>
#include <vector>

namespace coppice {

struct late_piece {
  task_id job;
  proto::TaskRow job_row;
  /// Counted from 0.
  uint32_t number = 0;
};

/// Returns the job of *id* if that is such a piece, and the job may still queue
/// it.
std::optional<late_piece> find_late_piece(const table_view& view,
                                          const task_id& id);

/// Describes the piece *id* as a task that waits.
proto::Task describe_late_piece(const table_view& view, const task_id& id,
                                const late_piece& x);

/// Makes a command give rows to those of *ids* that are such pieces.
void add_late_pieces(const table_view& view, const std::vector<task_id>& ids,
                     proto::Command& out);

} // namespace coppice
