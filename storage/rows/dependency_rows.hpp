// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/task.pb.h"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <vector>

// Each dependency has two keys in the table "task_list", so that both of its
// tasks can find it. Functions are about unsatisfied ones, unless their names
// say otherwise.

namespace coppice {

struct dependency_edge {
  task_id waiting;
  task_id awaited;
  proto::RunIf needs = proto::ALL_SUCCEEDED;
};

void put_dependency(table_view& view, const dependency_edge& x);

void erase_dependency(table_view& view, const dependency_edge& x);

/// Returns whether any task of the shard waits for another.
bool has_any_dependency(const table_view& view);

/// Returns up to *limit* dependencies of the task *waiting*.
std::vector<dependency_edge> get_dependencies(const table_view& view,
                                              const task_id& waiting,
                                              size_t limit = SIZE_MAX);

/// Returns the dependencies of other tasks on the task *awaited*.
std::vector<dependency_edge> get_dependants(const table_view& view,
                                            const task_id& awaited);

/// Returns up to *limit* dependencies, ordered by the tasks that they await.
std::vector<dependency_edge> get_all_dependencies(const table_view& view,
                                                  size_t limit);

/// Returns whether a task has ended, but a retry of its run will start it
/// again.
bool is_due_again(const proto::TaskRow& row);

/// Returns whether the dependencies of a distributed job or a run keep its
/// parts from starting.
inline bool holds_parts_back(const proto::TaskRow& row) {
  return row.has_dependencies() && row.keeps_dependencies()
         && !row.cancel_requested();
}

// -- satisfied dependencies; see `TaskRow.keeps_dependencies` -----------------

void put_satisfied_dependency(table_view& view, const dependency_edge& x);

void erase_satisfied_dependency(table_view& view, const dependency_edge& x);

std::vector<dependency_edge> get_satisfied_dependencies(const table_view& view,
                                                        const task_id& waiting);

std::vector<dependency_edge> get_satisfied_dependants(const table_view& view,
                                                      const task_id& awaited);

} // namespace coppice
