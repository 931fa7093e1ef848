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

void task_tracker_state::wake() {
  auto due = store->read([&](const table_view& view, uint64_t) {
    return dates.next(view, {state_now(), wall_clock_ms()});
  });
  if (due)
    wake(std::move(due.value()));
  else
    dates = {};
}

void task_tracker_state::wake(proto::WakeCommand xs) {
  if (xs.ids_size() == 0)
    return;
  auto products = std::make_shared<std::vector<uint32_t>>();
  for (auto& id : xs.ids())
    products->push_back(id.product());
  proto::Command command;
  *command.mutable_wake() = std::move(xs);
  propose(std::move(command), [this, products](proto::Outcome& outcome) {
    dates.on_outcome();
    std::vector<ready_queue> ready;
    for (auto i = 0; i < outcome.wake().items_size(); ++i)
      if (outcome.wake().items(i).queued())
        ready.push_back({(*products)[static_cast<size_t>(i)],
                         outcome.wake().items(i).task_class()});
    mark_ready(ready);
  });
}

} // namespace coppice
