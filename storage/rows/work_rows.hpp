// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/files.pb.h"
#include "runtime/task/task_id.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/table_view.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

// The rows of jobs and pieces that have had a `WorkTurn`: what they work on,
// which successes can be reused, and the names of pieces.

namespace coppice {

/// The tables cannot store longer names of pieces, or longer ids of keys.
inline constexpr size_t max_work_key_bytes = 255;

/// Returns an empty row for a task that has none.
proto::WorkRow get_work(const table_view& view, const task_id& id);

void put_work(table_view& view, const task_id& id, const proto::WorkRow& x);

/// Erases the work of a task, its row in the index, and its name as a piece.
/// @pre The task still has its row.
void erase_work(table_view& view, const task_id& id);

/// Returns the attempt that did the work of a task that has succeeded: its own
/// last one, unless it was reused.
proto::WorkOrigin origin_of(const table_view& view, const task_id& id,
                            const proto::TaskRow& row);

/// Returns the declared outputs of a task if it has succeeded, and they are
/// still stored.
std::optional<proto::StoredTree> valid_outputs(const table_view& view,
                                               const task_id& id,
                                               const proto::TaskRow& row);

/// Returns whether the same attempts of the same jobs have made both lists.
bool has_same_sources(
  const google::protobuf::RepeatedPtrField<proto::PieceSource>& xs,
  const google::protobuf::RepeatedPtrField<proto::PieceSource>& ys);

// -- the index of successes ---------------------------------------------------

/// Returns the task of a product that has last succeeded with a key, and still
/// has its outputs.
/// @param key `ReuseKey.id`.
std::optional<task_id> find_reusable(const table_view& view, uint32_t product,
                                     std::string_view key);

/// Writes the work of a task, and adds the task to the index.
/// @param ended_ms A state time.
/// @pre *x* has a key, and the task is not in the index.
void put_reusable(table_view& view, const task_id& id, proto::WorkRow x,
                  int64_t ended_ms);

/// Removes a task from the index, if it is there.
void erase_reusable(table_view& view, const task_id& id);

// -- former pieces ------------------------------------------------------------

/// Returns the pieces with turns that a job had before its current ones. Some
/// may have been forgotten.
std::vector<id_range> get_former_pieces(const table_view& view,
                                        const task_id& job);

void put_former_pieces(table_view& view, const task_id& job,
                       const id_range& pieces);

void erase_former_pieces(table_view& view, const task_id& job);

// -- names of pieces ----------------------------------------------------------

/// Returns the piece with this name, if it has had a turn since its job got its
/// current pieces.
std::optional<task_id> find_piece(const table_view& view, const task_id& job,
                                  std::string_view name);

/// Gives a piece a name, which may be empty. The caller stores *row*.
void name_piece(table_view& view, const task_id& id, proto::TaskRow& row,
                std::string_view name);

} // namespace coppice
