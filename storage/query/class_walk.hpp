// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

namespace coppice {

/// Walks in steps over the tasks of a shard, to find the classes that no row
/// refers to. A task may get such a class behind the walk, so `retire_class`
/// deletes it only after a second walk.
class class_walk {
public:
  /// @param max_rows Number of tasks that one step reads.
  explicit class_walk(size_t max_rows = 1'000) : max_rows_(max_rows) {}

  /// Continues the walk, or begins a new one.
  /// @param date_ms Unix time in milliseconds.
  /// @returns The unused classes, once the walk is complete.
  std::optional<std::vector<uint32_t>> step(const table_view& view,
                                            int64_t date_ms);

private:
  size_t max_rows_;
  /// The classes that have not been seen; empty between walks.
  std::set<uint32_t> unseen_;
  task_id after_;
};

} // namespace coppice
