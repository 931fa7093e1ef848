// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/rows/task_tables.hpp"

#include <optional>
#include <string>

// How users name the pieces of a distributed job.

namespace coppice {

/// Returns the name of the piece *number*, or else that number.
std::string name_of_piece(const proto::TaskRow& row, uint64_t number);

/// Returns the piece of the job *id* that a path calls *name*, if it has a row.
std::optional<task_id>
find_piece_by_path(const table_view& view, const task_id& id,
                   const proto::TaskRow& job, const std::string& name);

/// Returns whether a job was skipped, and all its parts are of earlier rounds.
/// A job with `each` can also be skipped after some of its pieces have run.
bool is_skipped_as_whole(const table_view& view, const task_id& id,
                         const proto::TaskRow& job);

} // namespace coppice
