// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/flow/job_maker.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/table_view.hpp"

namespace coppice {

/// Returns a reader of the outcomes of *jobs*, valid as long as *view* is.
job_end_reader end_reader(const table_view& view, const id_range& jobs);

} // namespace coppice
