// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that removes ended tasks and forgotten nodes.

#include "actors/replies.hpp"
#include "actors/tasks/task_reads.hpp"
#include "actors/tasks/task_tracker.hpp"
#include "runtime/lease/client_leases.hpp"
#include "runtime/os/log.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Pause between commands while there is more to remove, so that others have
/// their turn.
constexpr auto sweep_pace = std::chrono::milliseconds{10};

/// Pause between walks over the keys of triggers, which expire day by day.
constexpr auto firings_pause = std::chrono::hours{1};

} // namespace

void task_tracker_state::sweep() {
  auto now = self->clock().now();
  if (!lead.ready)
    next_sweep = std::max(next_sweep, now);
  if (!lead.ready || forgetting || now < next_sweep)
    return;
  auto found = store->read([&](const table_view& view, uint64_t) {
    return walk.step(view, state_now(), now - next_sweep);
  });
  if (!found) {
    log::error("{} cannot read which ended tasks to remove: {}", options.group,
               to_string(found.error()));
    return pause_sweep();
  }
  forget(found.value());
}

bool task_tracker_state::sweep_firings(proto::ForgetCommand& out) {
  auto now = self->clock().now();
  if (now < next_firings || !expect_format(*store, triggers_format))
    return false;
  auto before = wall_clock_ms() - options.history.firings.count();
  auto found = store->read([&](const table_view& view, uint64_t) {
    return firings.next(view, std::max<int64_t>(before / 1'000, 0));
  });
  if (!found)
    return false;
  for (auto& x : found.value().due)
    *out.add_keys() = std::move(x);
  if (found.value().finished)
    next_firings = now + firings_pause;
  return !found.value().finished;
}

void task_tracker_state::forget(const history_step& found) {
  proto::Command command;
  auto& out = *command.mutable_forget();
  out.set_keep_ms(options.history.keep.count());
  out.set_keep_firings(expect_format(*store, triggers_format).has_value());
  out.set_keep_summaries(expect_format(*store, scripts_format).has_value());
  for (auto& id : found.due)
    *out.add_ids() = to_ref(id);
  auto more = sweep_firings(out) || !found.finished;
  if (!more) {
    pause_sweep();
    forget_nodes();
  }
  if (out.ids_size() + out.keys_size() == 0)
    return;
  forgetting = true;
  propose(std::move(command), [this, more](proto::Outcome& outcome) {
    forgetting = false;
    if (outcome.has_error()) {
      // Refused, or the lead is lost: the next leader does its own walk.
      log::debug("{} could not remove ended tasks: {}", options.group,
                 outcome.error().message());
      walk.restart();
      return pause_sweep();
    }
    log::debug("{} removed {} tasks that ended long ago", options.group,
               outcome.forget().forgotten());
    if (more)
      self->delayed_send(self, sweep_pace, atom::sweep::value);
  });
}

void task_tracker_state::pause_sweep() {
  next_sweep = self->clock().now() + history_pause(options.history.keep);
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
  if (!read || names.empty() || !expect_format(*store, fleets_format))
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
