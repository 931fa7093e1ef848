// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/task/task_id.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"

// Helpers shared by `read_task` and the task lists.

namespace coppice {

/// Builds a `Task` from its row, without name, spec and attempts.
proto::Task assemble(const table_view& view, const task_id& id,
                     const proto::TaskRow& row);

/// Hides the end of a job or piece that will get another turn.
void show_as_waiting(proto::Task& out);

/// Adds the name and command of a task.
void name_work(const table_view& view, const task_id& id, spec_reader& specs,
               proto::Task& out);

} // namespace coppice
