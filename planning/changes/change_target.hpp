// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "storage/rows/task_tables.hpp"

#include <optional>

namespace coppice {

/// A task as a change finds it. It need not have a row yet.
struct change_target {
  task_id id;
  /// For a task without a row: one that waits, with its parent.
  proto::TaskRow row;
  /// For a job that has no spec yet: its definition, with the changes so far.
  proto::TaskSpec spec;
  /// False for such a job.
  bool has_spec = true;
  /// See `spec_round`.
  uint32_t round = 0;
};

/// @returns `not_found` if there is no such task.
result<change_target> find_change_target(const table_view& view,
                                         const task_id& id);

/// Returns the changes that users have made to a job of *run*, unless the run
/// has got another definition since.
std::vector<proto::SpecChange>
changes_of_job(const table_view& view, const task_id& run, const task_id& job);

} // namespace coppice
