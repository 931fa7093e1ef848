// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <string>

namespace coppice {

/// Returns why the outputs of a task may be incomplete or outdated, or those of
/// one of its parts; empty if they are not.
std::string warning_of_task(const table_view& view, const task_id& id,
                            const proto::TaskRow& row);

/// Returns the warning that a job inherits with the outputs of earlier jobs.
std::string warning_of_inputs(const table_view& view, const task_id& job);

} // namespace coppice
