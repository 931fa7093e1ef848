// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "storage/rows/task_tables.hpp"

#include <optional>

namespace coppice {

/// The current state of a task that a user wants to change. A piece or job may
/// not have a row in the tables yet.
struct change_target {
  task_id id;
  /// For a task without a row: a stand-in with the state WAITING and its
  /// parent.
  proto::TaskRow row;
  /// For a job that has no spec yet: its definition, with the changes so far.
  proto::TaskSpec spec;
  /// False for a job whose run has not given it a spec yet.
  bool has_spec = true;
  /// See `spec_round`.
  uint32_t round = 0;
};

/// @returns `not_found` if there is no such task.
result<change_target> find_change_target(const table_view& view,
                                         const task_id& id);

/// Returns the changes that users have made to a job of *run*; none if the run
/// was retried with a newer definition since.
std::vector<proto::SpecChange>
changes_of_job(const table_view& view, const task_id& run, const task_id& job);

} // namespace coppice
