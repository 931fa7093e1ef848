// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Late pieces: pieces that their distributed job has not queued yet. They have
// ids, but no rows.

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

/// Returns the job and number of *id* if it is a late piece that the job may
/// still queue.
std::optional<late_piece> find_late_piece(const table_view& view,
                                          const task_id& id);

/// Describes the piece *id* as a task that waits.
proto::Task describe_late_piece(const table_view& view, const task_id& id,
                                const late_piece& x);

/// Makes the command *out* create rows for the late pieces among *ids*.
void add_late_pieces(const table_view& view, const std::vector<task_id>& ids,
                     proto::Command& out);

} // namespace coppice
