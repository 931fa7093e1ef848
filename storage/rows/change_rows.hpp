// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// The rows of tasks that users have changed.

#include "storage/rows/task_tables.hpp"

#include <cstdint>
#include <set>

namespace coppice {

/// Returns how many changes the shard has accepted.
uint64_t get_change_count(const table_view& view);

void put_change_count(table_view& view, uint64_t n);

/// Returns an empty row for a task that has none.
proto::ChangeRow get_change(const table_view& view, const task_id& id);

void put_change(table_view& view, const task_id& id, const proto::ChangeRow& x);

/// Erases the change records of a task and, for a run, those of its jobs that
/// never got a row.
/// @pre The task still has its row.
void erase_changes(table_view& view, const task_id& id);

void erase_spec(table_view& view, const task_id& id);

/// Returns a number that grows whenever a run gives the task another spec.
uint32_t spec_round(const table_view& view, const task_id& id,
                    const proto::TaskRow& row);

/// Returns whether the spec of a task has changed since it got its class. For a
/// leased task, that is since its attempt began.
/// @param job The distributed job of a piece; otherwise null.
bool has_newer_spec(const proto::TaskRow& row, const proto::TaskRow* job);

/// Like the overload above, but reads the rows of the task *id*.
bool has_newer_spec(const table_view& view, const task_id& id);

/// Returns the outermost task that contains *id*, or *id* itself.
task_id outermost_of(const table_view& view, task_id id);

/// Returns the classes that the rows of the table `change` refer to.
std::set<uint32_t> get_classes_of_changes(const table_view& view);

} // namespace coppice
