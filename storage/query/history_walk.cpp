// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/query/history_walk.hpp"

#include "runtime/task/task_state.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <limits>

namespace coppice {

namespace {

constexpr auto min_pause = std::chrono::milliseconds{1'000};
constexpr auto max_pause = std::chrono::milliseconds{60'000};

/// Limits how long one command holds up the others.
constexpr int64_t max_step_growth = 16;

/// Returns the position after all tasks in the binding of *x*.
task_id end_of_binding(const task_id& x) {
  return {x.product, x.binding, std::numeric_limits<uint64_t>::max()};
}

} // namespace

history_step history_walk::step(const table_view& view, int64_t now_ms,
                                std::chrono::nanoseconds elapsed) {
  history_step out;
  auto last_ms = now_ms - limits_.keep.count();
  auto growth = static_cast<size_t>(
    std::min(1 + elapsed / history_pause(limits_.keep), max_step_growth));
  budget left{limits_.max_rows * growth, limits_.max_ids * growth};
  while (!left.is_spent()) {
    if (walk_on(view, last_ms, left, out))
      continue;
    restart();
    out.finished = true;
    break;
  }
  return out;
}

bool history_walk::walk_on(const table_view& view, int64_t last_ms,
                           budget& left, history_step& out) {
  auto found = false;
  auto begin = after_;
  auto extra_ms = [this](const proto::TaskRow& x) {
    return std::max<int64_t>(x.keep_ms() - limits_.keep.count(), 0);
  };
  for_each_task(
    view, begin, 0, [&](const task_id& id, const proto::TaskRow& row) {
      found = true;
      --left.rows;
      if (row.submitted_ms() > last_ms) {
        after_ = end_of_binding(id);
        return false;
      }
      after_ = id;
      auto is_due = [&](const proto::TaskRow& x) {
        return has_ended(x.state()) && x.changed_ms() + extra_ms(x) <= last_ms;
      };
      auto whole = get_whole(view, id, row);
      if (!whole || is_due(*whole)) {
        out.due.push_back(id);
        --left.ids;
      }
      return !left.is_spent();
    });
  return found;
}

std::chrono::milliseconds history_pause(std::chrono::milliseconds keep) {
  return std::clamp(keep / 10, min_pause, max_pause);
}

} // namespace coppice
