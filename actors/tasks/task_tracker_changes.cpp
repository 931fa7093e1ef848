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
#include "runtime/spec/spec_change.hpp"
#include "storage/rows/change_rows.hpp"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

namespace coppice {

namespace {

constexpr size_t max_waiting_changes = 1'000;

/// How often a change is planned while its plan keeps turning out to be stale.
constexpr int max_stale_plans = 10;

/// How long the reply to a change waits for workers to confirm a time limit.
constexpr std::chrono::seconds limit_confirmation_timeout{2};

/// Returns whether workers must get a new `TimeLimit`.
bool changes_time_limit(const proto::SpecChange& x) {
  return changes_option(x, "exclude") || changes_option(x, "attempt_timeout")
         || changes_option(x, "warn_signal")
         || changes_option(x, "warn_before");
}

/// Returns the running attempts of a task, and of its pieces or ranks.
std::vector<attempt_key>
attempts_of(const tables& store, const lease_book& book, const task_id& id) {
  auto row = store.read(
    [&](const table_view& view, uint64_t) { return get_task(view, id); });
  if (!row || !row.value() || row.value()->job().flow())
    return {};
  auto out = book.held_between(id, id);
  if (auto parts = parts_of(id, *row.value()); parts.count > 0)
    std::ranges::copy(book.held_between(parts.first, parts.last()),
                      std::back_inserter(out));
  return out;
}

/// @param reply The answer if the change was applied.
proto::Reply reply_after(const proto::Outcome& outcome,
                         const proto::ChangeRequest& request,
                         proto::Reply reply) {
  auto& changed = outcome.change();
  if (changed.is_stale())
    return refusal(ec::overloaded, "the task keeps changing; try again");
  if (outcome.has_error() || changed.has_error())
    return refusal(
      to_error(changed.has_error() ? changed.error() : outcome.error()));
  if (request.now())
    reply.mutable_change()->add_notes(
      changed.restarts() == 0 ? "nothing needs a restart"
      : changed.restarts() == 1
        ? "its attempt is being restarted"
        : std::to_string(changed.restarts()) + " attempts are being restarted");
  return reply;
}

void add_delivery_notes(const attempt_orders::delivery& x,
                        proto::ChangeReply& out) {
  if (x.is_too_late)
    out.add_notes("an attempt is already being stopped; if the task ends as a "
                  "result, retry it");
  if (auto& nodes = x.unconfirmed_nodes; !nodes.empty())
    out.add_notes(
      "warning: node " + *nodes.begin()
      + (nodes.size() > 1
           ? " and " + std::to_string(nodes.size() - 1) + " more have"
           : " has")
      + " not confirmed the change; the old time limit and excludes apply "
        "there until it arrives");
}

} // namespace

caf::result<proto::Reply> task_tracker_state::on_change(proto::Request& x) {
  if (changes.requests.size() >= max_waiting_changes)
    return refusal(ec::overloaded, "too many changes of tasks are waiting");
  auto promise = self->make_response_promise<proto::Reply>();
  changes.requests.push_back(
    {std::move(*x.mutable_change()), owner_named_by(x.by()), promise});
  propose_changes();
  return promise;
}

void task_tracker_state::propose_changes() {
  if (changes.in_flight > 0)
    return;
  std::set<task_id> wholes;
  // Nothing is proposed until all are planned. Otherwise a command could be
  // applied in between, and the plans after it would be stale.
  std::vector<std::pair<proto::Command, outcome_handler>> planned;
  for (auto& all = changes.requests;
       !all.empty() && changes.in_flight < changes.window;) {
    change_plan plan;
    auto id = parse_task_id(all.front().what.id());
    auto must_wait = false;
    auto reply = read_tables(
      *store, [&](const table_view& view, proto::Reply& out) -> result<> {
        must_wait = id && !wholes.insert(outermost_of(view, id.value())).second
                    && changes.in_flight > 0;
        if (must_wait)
          return ok();
        plan
          = COPPICE_TRY(plan_change(view, all.front().what,
                                    {options.max_payload_bytes, wall_clock_ms(),
                                     all.front().what.max_timeout_ms()}));
        *out.mutable_change() = plan.reply;
        return ok();
      });
    if (must_wait)
      break;
    auto request = std::move(all.front());
    all.pop_front();
    if (reply.has_error() || !plan.command.has_change()) {
      // A repeated request changes nothing, but the workers may still be
      // behind.
      auto changed = reply.has_error() ? task_id{} : id.value();
      complete_change(request, changed, std::move(reply));
      continue;
    }
    auto place = changes.in_flight++;
    auto& command = *plan.command.mutable_change();
    command.set_based_on(command.based_on() + place);
    plan.command.set_by(request.by);
    changes.proposed.emplace(place, std::move(request));
    planned.emplace_back(
      std::move(plan.command),
      [this, place, task = id.value(), reply](proto::Outcome& outcome) {
        on_changed(place, task, outcome, reply);
      });
  }
  for (auto& [command, handler] : planned)
    propose(std::move(command), std::move(handler));
}

void task_tracker_state::on_changed(size_t place, const task_id& id,
                                    const proto::Outcome& outcome,
                                    proto::Reply reply) {
  auto& request = changes.proposed.at(place);
  auto& changed = outcome.change();
  // Only the first command cannot have been made stale by another of them.
  if (!changed.is_stale()
      || (place == 0 && ++request.stale_plans == max_stale_plans)) {
    complete_change(request, id,
                    reply_after(outcome, request.what, std::move(reply)));
    changes.proposed.erase(place);
  }
  if (--changes.in_flight > 0)
    return;
  auto stale = std::exchange(changes.proposed, {});
  changes.window
    = stale.empty() ? std::min(2 * changes.window, max_waiting_changes) : 1;
  for (auto& x : stale | std::views::values | std::views::reverse)
    changes.requests.push_front(std::move(x));
  propose_changes();
}

void task_tracker_state::complete_change(const change_queue::request& request,
                                         const task_id& id,
                                         proto::Reply reply) {
  auto now = self->clock().now();
  auto attempts = attempts_of(*store, book, id);
  changes.recent_until = now + options.lease;
  if (changes_option(request.what.change(), "exclude"))
    changes.excludes_until = changes.recent_until;
  for (auto& key : attempts)
    follow_change(key, changes_time_limit(request.what.change()));
  changes.replies.push_back({std::move(reply), request.promise,
                             std::move(attempts),
                             now + limit_confirmation_timeout});
  send_orders();
  answer_changes(now);
}

void task_tracker_state::follow_change(const attempt_key& key,
                                       bool sends_limit) {
  auto read = store->read([&](const table_view& view, uint64_t) {
    auto x = get_lease(view, key);
    if (!x)
      return;
    // The book enforces the limit of a scheduling client.
    if (auto& old = book.find(key)->limits;
        !client_of(x->worker.node)
        && (sends_limit || old.attempt != x->limits.attempt
            || old.warn_after != x->limits.warn_after
            || old.warn_signal != x->limits.warn_signal))
      orders.add_limit(time_limit_of(view, *x, changes.specs));
    x->limits.is_patient &= !x->cancel_requested && !client_of(x->worker.node);
    book.change_limits(key, x->limits,
                       total_left(x->limits, x->first_leased_ms),
                       self->clock().now());
    if (x->must_restart)
      orders.add_restart(key);
    if (x->cancel_requested
        && book.stopping(key, proto::CANCEL_REQUESTED, self->clock().now()))
      stop_attempt(x->worker, key, proto::CANCEL_REQUESTED);
  });
  if (!read)
    log::error("{} cannot read a task that was changed: {}", options.group,
               to_string(read.error()));
}

void task_tracker_state::answer_changes(caf::actor_clock::time_point now) {
  for (auto& x : std::exchange(changes.replies, {})) {
    auto delivery = orders.delivery_of(book, x.attempts);
    if (!delivery.unconfirmed_nodes.empty() && now < x.deadline) {
      changes.replies.push_back(std::move(x));
      continue;
    }
    if (x.reply.has_change())
      add_delivery_notes(delivery, *x.reply.mutable_change());
    x.promise.deliver(std::move(x.reply));
  }
}

} // namespace coppice
