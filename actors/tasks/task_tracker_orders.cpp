// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/tasks/task_tracker.hpp"

#include <utility>

// The part of the TASK_TRACKER that sends the `attempt_orders`, and those of
// the `gang_watch`.

namespace coppice {

void task_tracker_state::send_orders() {
  for (auto& [who, order] : orders.take_due(book, self->clock().now()))
    send_to(who, std::move(order));
}

void task_tracker_state::repeat_orders(const attempt_key& key) {
  if (orders.is_restarting(key))
    orders.add_restart(key);
  // The welcome lists the cancelled attempts.
  if (auto* x = book.find(key);
      x && x->stopping && x->stopping != proto::CANCEL_REQUESTED)
    stop_attempt(x->worker, key, *x->stopping);
}

void task_tracker_state::reconcile_gangs() {
  auto now = self->clock().now();
  if (!gangs.is_due(now))
    return;
  auto due = store->read([&](const table_view& view, uint64_t) {
    return gangs.reconcile(view, book, now);
  });
  if (!due)
    return log::error("{} cannot read its gangs: {}", options.group,
                      to_string(due.error()));
  for (auto& launch : due.value().launches) {
    auto key = to_attempt_key(launch.id(), launch.attempt());
    proto::Command command;
    *command.mutable_launch_gang() = std::move(launch);
    propose(std::move(command),
            [this, key](proto::Outcome&) { gangs.on_change(key); });
  }
  for (auto& order : due.value().orders)
    if (auto* held = book.find(to_attempt_key(order.ref()))) {
      proto::StopAttempts message;
      *message.add_ranks() = std::move(order);
      send_to(held->worker, std::move(message));
    }
  for (auto& key : due.value().stops) {
    book.stopping(key, proto::RANK_STOPPED, now);
    stop_attempt(book.find(key)->worker, key, proto::RANK_STOPPED);
  }
}

} // namespace coppice
