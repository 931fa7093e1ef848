// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that handles tasks that must not start yet.

#include "actors/replies.hpp"
#include "actors/tasks/task_tracker.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace coppice {

namespace {

/// Maximum number of tasks checked, or queued, at a time.
constexpr size_t max_wake = 1'000;

/// How far clocks drift apart without anybody setting them.
constexpr int64_t clock_slack_ms = 1'000;

} // namespace

void task_tracker_state::wake() {
  if (waking)
    return;
  proto::WakeCommand due;
  auto read = store->read([&](const table_view& view, uint64_t) {
    for (auto& x : get_due(view, state_now(), max_wake))
      *due.add_ids() = to_ref(x.id);
  });
  if (read)
    wake(std::move(due));
}

void task_tracker_state::review_dates() {
  auto date_ms = wall_clock_ms();
  auto now = state_now();
  auto shift = date_ms - now;
  if (std::abs(shift - reviewed_shift) > clock_slack_ms) {
    reviewed_shift = shift;
    reviewed = due_task{};
  }
  if (!reviewed || waking)
    return;
  proto::WakeCommand moved;
  auto read = store->read([&](const table_view& view, uint64_t) {
    auto rows = get_due_after(view, *reviewed, max_wake);
    for (auto& x : rows) {
      auto row = get_task(view, x.id);
      if (!row || row->not_before_ms() == 0)
        continue;
      auto due = now + std::max<int64_t>(0, row->not_before_ms() - date_ms);
      if (std::abs(due - x.due_ms) > clock_slack_ms)
        *moved.add_ids() = to_ref(x.id);
    }
    if (rows.size() < max_wake)
      reviewed.reset();
    else
      reviewed = rows.back();
  });
  if (read)
    wake(std::move(moved));
}

void task_tracker_state::wake(proto::WakeCommand xs) {
  if (xs.ids_size() == 0)
    return;
  waking = true;
  auto products = std::make_shared<std::vector<uint32_t>>();
  for (auto& id : xs.ids())
    products->push_back(id.product());
  proto::Command command;
  *command.mutable_wake() = std::move(xs);
  propose(std::move(command), [this, products](proto::Outcome& outcome) {
    waking = false;
    std::vector<ready_queue> ready;
    for (auto i = 0; i < outcome.wake().items_size(); ++i)
      if (outcome.wake().items(i).queued())
        ready.push_back({(*products)[static_cast<size_t>(i)],
                         outcome.wake().items(i).task_class()});
    mark_ready(ready);
  });
}

} // namespace coppice
