// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that removes ended tasks and forgotten nodes.

#include "actors/replies.hpp"
#include "actors/tasks/task_tracker.hpp"
#include "runtime/lease/client_leases.hpp"
#include "runtime/os/log.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <tuple>

namespace coppice {

namespace {

/// Pause between commands while there is more to remove, so that others have
/// their turn.
constexpr auto sweep_pace = std::chrono::milliseconds{10};

constexpr auto store_query_timeout = std::chrono::seconds{10};

} // namespace

void task_tracker_state::sweep() {
  auto now = self->clock().now();
  if (!lead.ready || options.awaits_facts)
    return history.postpone(now);
  if (options.cluster && history.take_store_query(now))
    check_store();
  if (!history.is_due(now))
    return;
  auto found = store->read([&](const table_view& view, uint64_t) {
    return history.next(view, {now, state_now(), wall_clock_ms()});
  });
  if (!found) {
    log::error("{} cannot read which ended tasks to remove: {}", options.group,
               to_string(found.error()));
    return history.on_failure(now);
  }
  auto& step = found.value();
  if (!step.has_more)
    forget_nodes();
  if (step.command)
    forget(std::move(*step.command), step.has_more);
}

void task_tracker_state::forget(proto::ForgetCommand x, bool has_more) {
  proto::Command command;
  *command.mutable_forget() = std::move(x);
  propose(std::move(command), [this, has_more](proto::Outcome& outcome) {
    if (outcome.has_error()) {
      // Refused, or the lead is lost: the next leader does its own walk.
      log::debug("{} could not remove ended tasks: {}", options.group,
                 outcome.error().message());
      return history.on_failure(self->clock().now());
    }
    history.on_removed();
    log::debug("{} removed {} tasks that ended long ago", options.group,
               outcome.forget().forgotten());
    if (has_more)
      self->delayed_send(self, sweep_pace, atom::sweep::value);
  });
}

void task_tracker_state::check_store() {
  proto::Request query;
  query.mutable_read_files();
  // Failures are ignored, because the query is repeated.
  self->request(options.cluster, store_query_timeout, std::move(query))
    .then(
      [this](const proto::Reply& x) {
        if (!x.has_read_files())
          return;
        std::ignore = store->read([&](const table_view& view, uint64_t) {
          history.on_store(view,
                           {x.read_files().head(), options.store_policy()},
                           {self->clock().now(), state_now(), wall_clock_ms()});
        });
      },
      [](const caf::error&) {});
}

bool task_tracker_state::is_forgotten(const proto::NodeRow& x) {
  const worker_key who{x.name(), x.incarnation()};
  return cluster.is_gone(who.node) && !sessions.is_connected(who)
         && book.count(who) == 0;
}

void task_tracker_state::forget_nodes() {
  proto::Command command;
  auto& names = *command.mutable_forget()->mutable_nodes();
  auto read = store->read([&](const table_view& view, uint64_t) {
    batch_room room{options.batch};
    for (auto& row : get_nodes(view))
      if (is_forgotten(row) && room.take(row.name().size()))
        *names.Add() = row.name();
  });
  if (!read || names.empty())
    return;
  // One that has come back meanwhile is told to register again.
  propose(command, [this, names](proto::Outcome&) {
    for (auto& node : names) {
      workers.erase(node);
      sessions.close(node, !cluster.find(node));
      if (cluster.find(node))
        continue;
      bury_older({node, std::numeric_limits<uint64_t>::max()});
      cluster.forget(node);
    }
  });
}

} // namespace coppice
