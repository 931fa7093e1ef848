// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/spec/submission.hpp"
#include "storage/rows/task_index.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace coppice {

/// A task and when it was submitted.
using submitted_task = std::pair<submission, proto::TaskRow>;

/// Lets a walk skip most tasks that are not wanted, but not all.
struct task_filter {
  std::optional<task_list> list{};

  /// A task needs one term of each group. For those that the index has, this
  /// replaces *list*.
  std::vector<std::vector<index_term>> terms{};
};

/// Tasks of a shard, or those that may pass a filter.
class task_source {
public:
  /// @pre *view* does not change, and outlives this object.
  explicit task_source(const table_view& view, task_filter filter = {});

  /// Returns the last task before *end* in the same binding, if there is one.
  /// Takes only a few lookups, however many tasks there are.
  std::optional<submitted_task> last_before(const task_id& end) const;

  /// Returns the first task from *id* on in the same binding. Tasks older than
  /// the list count as if they were in it.
  std::optional<submitted_task> first_from(const task_id& id) const;

private:
  std::optional<submitted_task> first_of_all(const task_id& id) const;

  std::optional<submitted_task> first_unindexed(const task_id& id) const;

  std::optional<submitted_task> first_indexed(task_id id) const;

  /// Returns the first block from that of *id* on that has all the terms.
  std::optional<task_id> first_matching_block(const task_id& id) const;

  std::optional<submitted_task> first_listed(const task_id& id) const;

  const table_view& view_;

  task_filter filter_;

  /// See `task_list::unlisted`.
  std::vector<task_id> unlisted_;

  /// See `task_list::unindexed`.
  std::vector<task_id> unindexed_;
};

/// Walks over the tasks of a shard, from the last one submitted to the first.
/// Costs one lookup for each binding that has tasks, and then one for each
/// task.
class newest_walk {
public:
  // -- member types -----------------------------------------------------------

  using entry = submitted_task;

  // -- constructors, destructors, and assignment operators --------------------

  /// @param product Number of the product to stay in; 0 means all.
  /// @param before Only tasks submitted before this one are returned.
  /// @pre *view* does not change, and outlives the walk.
  newest_walk(const table_view& view, uint32_t product,
              const submission& before, task_filter filter = {});

  // -- modifiers --------------------------------------------------------------

  /// Returns the next task, or `nullopt` after the last one.
  std::optional<entry> next();

private:
  // -- member functions -------------------------------------------------------

  /// Adds the last task before *end* in the same binding, if there is one.
  void add_before(const task_id& end);

  /// Returns the position in a binding from which on no task is before *limit*.
  /// @param last Last id that the binding has assigned.
  task_id find_end(const task_id& last, const submission& limit) const;

  // -- member variables -------------------------------------------------------

  const table_view& view_;

  task_source tasks_;

  /// Latest task of each binding that has not been returned yet; a heap.
  std::vector<entry> latest_;
};

} // namespace coppice
