// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/class_walk.hpp"

#include "storage/rows/change_rows.hpp"
#include "storage/rows/task_counts.hpp"
#include "storage/rows/task_tables.hpp"

#include <utility>

namespace coppice {

namespace {

/// Bounds the memory of a walk.
constexpr size_t max_walked_classes = 1'000'000;

} // namespace

std::optional<std::vector<uint32_t>> class_walk::step(const table_view& view,
                                                      int64_t date_ms) {
  if (unseen_.empty()) {
    auto all = get_class_numbers(view, max_walked_classes);
    unseen_.insert(all.begin(), all.end());
    after_ = {};
    // Tasks take their classes from these, so they must be read first.
    for (auto number : get_classes_of_changes(view))
      unseen_.erase(number);
  }
  auto left = max_rows_;
  for_each_task(view, after_, 0, [&](const task_id& id, auto& row) {
    after_ = id;
    unseen_.erase(row.task_class());
    unseen_.erase(row.node_rule().usual_class());
    for (auto number : row.job().grown_classes())
      unseen_.erase(number);
    return --left > 0;
  });
  if (left == 0 && !unseen_.empty())
    return std::nullopt;
  for (auto number : get_counted_classes(view, date_ms))
    unseen_.erase(number);
  auto unused = std::exchange(unseen_, {});
  return std::vector(unused.begin(), unused.end());
}

} // namespace coppice
