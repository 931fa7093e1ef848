// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that waits for the commands of silent nodes.

#include "actors/tasks/task_tracker.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/wall_clock.hpp"

namespace coppice {

void task_tracker_state::review_silences() {
  auto now = self->clock().now();
  if (!silences.is_due(now))
    return;
  auto overdue = store->read([&](const table_view& view, uint64_t) {
    return silences.review(
      {view, book, sessions, cluster, now, wall_clock_ms(), state_now()});
  });
  if (overdue)
    expire(silences.give_up(overdue.value(), book));
  else
    log::error("{} cannot read the attempts of a silent node: {}",
               options.group, to_string(overdue.error()));
  if (auto query = silences.query(); query && scheduler)
    ask_for_capacity(std::move(*query));
  else
    silences.on_capacity({});
}

void task_tracker_state::ask_for_capacity(silence_watch::capacity_query x) {
  // No deadline: the JOB_SCHEDULER is in this process, and the request fails if
  // it ends.
  self
    ->request(scheduler, caf::infinite,
              room_question{std::move(x.needs), std::move(x.silent_nodes)})
    .then(
      [this](const room_answer& answer) {
        expire(silences.give_up(silences.on_capacity(answer.fits), book));
      },
      [this](const caf::error&) { silences.on_capacity({}); });
}

} // namespace coppice
