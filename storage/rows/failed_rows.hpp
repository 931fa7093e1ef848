// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/spec/submission.hpp"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <functional>

// An index of the top-level tasks that failed or timed out, ordered by end
// time.

namespace coppice {

/// @param date_ms Unix time in milliseconds.
/// @pre The task is not in the table.
void put_failed(table_view& view, const task_id& id, int64_t date_ms);

/// Does nothing if the task is not in the table.
void erase_failed(table_view& view, const task_id& id);

/// Calls *fun* for the tasks that ended before *after*, the latest first, until
/// it returns false. Pass `submission{}` to start with the latest task.
void for_each_failed(const table_view& view, const submission& after,
                     const std::function<bool(const submission&)>& fun);

/// Fills the index with the tasks that failed before it was introduced.
void index_failed(table_view& view);

} // namespace coppice
