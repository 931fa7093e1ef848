// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Finds the jobs that wait for approval.

#pragma once

#include "proto/api.pb.h"
#include "proto/command.pb.h"
#include "runtime/error.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace coppice {

/// Sets `approval` for a job, and `unapproved` for a run.
void add_approvals(const table_view& view, const task_id& id,
                   const proto::TaskRow& row, proto::Task& out);

/// Adds a notice for each of the first jobs of each product.
void note_approvals(const table_view& view, proto::CountsReply& out);

std::vector<task_id> find_overdue_approvals(const table_view& view,
                                            int64_t state_ms);

/// Refuses a task that is, or is part of, an unfinished job whose named
/// approvers have agreed.
result<> check_open_to_changes(const table_view& view, task_id id,
                               proto::TaskRow row);

/// Refuses a request that would approve, reject or skip a job, unless its
/// sender is an admin, or the job names that sender or no approvers at all.
result<> check_approvers(const table_view& view, const proto::Request& x);

} // namespace coppice
