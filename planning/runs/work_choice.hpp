// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/rows/task_tables.hpp"

#include <cstdint>

namespace coppice {

/// What becomes of a job or piece with `reuse`.
enum class work_choice : uint8_t {
  /// Its own success still counts.
  keep,
  /// It gets the outputs of `WorkTurn::reuse_from`.
  reuse,
  /// It continues from its own checkpoint, if it has one.
  resume,
  /// It runs from scratch.
  start,
};

/// Decides on a job without pieces, or on a piece, whose key is known.
/// @param notes Those of the job's current turn.
/// @param work Has the key and the sources, and is completed. A success that is
///             kept also keeps its old key.
work_choice choose_work(const table_view& view, const task_id& id,
                        const proto::TurnNotes& notes, proto::WorkTurn& work);

} // namespace coppice
