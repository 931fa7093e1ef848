// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The index that lets lists find tasks without scanning all others. For each
// term, such as a state or an owner, it counts the tasks in each block of
// consecutive ids. So a batch of tasks costs a few rows, not one row per task.
// Pieces and jobs are not counted.

#pragma once

#include "storage/rows/task_tables.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

namespace coppice {

/// Number of consecutive task ids in one block of the index.
inline constexpr uint64_t index_block_tasks = 64;

/// A hashed state, owner or name. Hashes can collide, so callers must check the
/// tasks that they find.
enum class index_term : uint64_t {};

/// Returns the index term for tasks in state *x*; RUNNING is indexed as LEASED.
index_term state_term(proto::TaskState x);

/// Ignores the trailing '?' that marks an unauthenticated owner.
index_term owner_term(std::string_view owner);

/// Returns the index term for tasks with this name.
index_term name_term(std::string_view name);

/// Returns the first id in the block of *id*.
inline task_id block_of(task_id id) {
  id.sequence -= id.sequence % index_block_tasks;
  return id;
}

/// What to add to the counts, by term and block.
using index_changes = std::map<std::pair<index_term, task_id>, int32_t>;

void update_index(table_view& view, const index_changes& xs);

/// Returns the first block that contains *term*, starting at the block of *id*
/// and staying within its product and binding.
std::optional<task_id> first_block(const table_view& view, index_term term,
                                   const task_id& id);

/// @param product Only the tasks of this product; 0: all.
uint64_t count_indexed(const table_view& view, index_term term,
                       uint32_t product = 0);

} // namespace coppice
