// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TASK_TRACKER that changes the options of tasks.

#include "actors/replies.hpp"
#include "actors/tasks/task_reads.hpp"
#include "actors/tasks/task_tracker.hpp"
#include "planning/changes/change_plan.hpp"
#include "runtime/lease/client_kinds.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/share/owner.hpp"
#include "storage/tables/formats.hpp"

#include <utility>

namespace coppice {

namespace {

constexpr size_t max_waiting_changes = 1'000;

/// How often a change is planned while its plan keeps turning out to be stale.
constexpr int max_stale_plans = 10;

} // namespace

caf::result<proto::Reply> task_tracker_state::on_change(proto::Request& x) {
  if (auto known = expect_format(*store, changes_format); !known)
    return refusal(known.error());
  if (changes.requests.size() >= max_waiting_changes)
    return refusal(ec::overloaded, "too many changes of tasks are waiting");
  auto promise = self->make_response_promise<proto::Reply>();
  changes.requests.push_back(
    {std::move(*x.mutable_change()), owner_named_by(x.by()), promise});
  if (changes.requests.size() == 1)
    propose_next_change();
  return promise;
}

void task_tracker_state::propose_next_change() {
  for (auto& all = changes.requests; !all.empty(); all.pop_front()) {
    change_plan plan;
    auto reply = read_tables(
      *store, [&](const table_view& view, proto::Reply& out) -> result<> {
        auto made = plan_change(view, all.front().what,
                                {options.max_payload_bytes, wall_clock_ms()});
        if (!made)
          return made.error();
        plan = std::move(made.value());
        *out.mutable_change() = plan.reply;
        return ok();
      });
    if (reply.has_error() || !plan.command.has_change()) {
      all.front().promise.deliver(std::move(reply));
      continue;
    }
    plan.command.set_by(all.front().by);
    auto id = from_ref(plan.command.change().items(0).id());
    return propose(std::move(plan.command),
                   [this, id, reply](proto::Outcome& outcome) {
                     on_changed(id, outcome, reply);
                   });
  }
}

void task_tracker_state::on_changed(const task_id& id,
                                    const proto::Outcome& outcome,
                                    proto::Reply reply) {
  auto& first = changes.requests.front();
  auto& changed = outcome.change();
  if (changed.is_stale() && ++first.stale_plans < max_stale_plans)
    return propose_next_change();
  if (changed.is_stale())
    reply = refusal(ec::overloaded, "the task keeps changing; try again");
  else if (outcome.has_error() || changed.has_error())
    reply = refusal(
      to_error(changed.has_error() ? changed.error() : outcome.error()));
  // Update the running attempts even if it is unknown whether the change was
  // committed.
  auto is_stopping = follow_change(id);
  if (reply.has_change() && is_stopping)
    reply.mutable_change()->add_notes("an attempt is already being stopped; if "
                                      "the task ends as a result, retry it");
  if (reply.has_change() && first.what.now())
    reply.mutable_change()->add_notes(
      changed.restarts() == 0 ? "nothing needs a restart"
      : changed.restarts() == 1
        ? "its attempt is being restarted"
        : std::to_string(changed.restarts()) + " attempts are being restarted");
  first.promise.deliver(std::move(reply));
  changes.requests.pop_front();
  propose_next_change();
}

bool task_tracker_state::follow_change(const task_id& id) {
  changes.recent_until = self->clock().now() + options.lease;
  auto row = store->read(
    [&](const table_view& view, uint64_t) { return get_task(view, id); });
  if (!row || !row.value() || row.value()->job().flow())
    return false;
  auto ids
    = row.value()->has_job() ? parts_of(id, *row.value()) : id_range{id, 1};
  auto is_stopping = false;
  for (auto& key : book.held_between(ids.first, ids.last())) {
    is_stopping |= book.find(key)->stopping.has_value();
    follow_change(key);
  }
  return is_stopping;
}

void task_tracker_state::follow_change(const attempt_key& key) {
  auto found = store->read(
    [&](const table_view& view, uint64_t) { return get_lease(view, key); });
  if (!found)
    log::error("{} cannot read a task that was changed: {}", options.group,
               to_string(found.error()));
  if (!found || !found.value())
    return;
  auto& x = *found.value();
  x.limits.is_patient &= !x.cancel_requested && !client_of(x.worker.node);
  book.change_limits(key, x.limits, total_left(x.limits, x.first_leased_ms),
                     self->clock().now());
  if (!x.must_restart)
    return;
  changes.restarts.insert(key);
  order_restart(key);
}

void task_tracker_state::order_restart(const attempt_key& key) {
  // A worker ignores the order until the command runs.
  if (auto* held = book.find(key);
      held && held->started_ms != 0 && changes.restarts.erase(key) > 0)
    stop_attempt(held->worker, key, proto::PREEMPTED);
}

} // namespace coppice
