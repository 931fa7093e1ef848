// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TRIGGER_SCHEDULER that changes definitions, one request at a
// time.

#include "actors/tasks/task_reads.hpp"
#include "actors/triggers/trigger_scheduler.hpp"
#include "planning/calendar_scope.hpp"
#include "planning/definition_owners.hpp"
#include "planning/definition_removals.hpp"
#include "planning/definition_rules.hpp"
#include "planning/format_needs.hpp"
#include "planning/triggers/event_handover.hpp"
#include "planning/triggers/schedule_edits.hpp"
#include "runtime/refusal.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/spec/retry_default.hpp"
#include "storage/rows/backlog_rows.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <utility>

namespace coppice {

namespace {

/// Time after which a change is made although some nodes do not have all
/// earlier events. It must be possible to pause a trigger while a node is down.
constexpr auto max_wait_for_nodes = std::chrono::seconds{5};

/// Time after which a change that still waits for events is refused.
constexpr auto max_wait_for_events = std::chrono::seconds{10};

/// Checks a change, and completes the names in it.
/// @returns The reply for when the change is made.
result<proto::ChangeFlowsReply> review_change(const table_view& view,
                                              proto::Request& asked,
                                              size_t max_payload_bytes) {
  auto okay = scope_calendars(view, asked);
  if (okay)
    okay = check_pruning(view, asked);
  auto replaced = okay ? check_owners(view, asked) : okay.error();
  const auto& x = asked.change_flows().change();
  okay = replaced ? check_change(view, x, max_payload_bytes) : replaced.error();
  if (okay)
    okay = check_backlogs_kept(view, x);
  if (!okay)
    return okay.error();
  proto::ChangeFlowsReply out;
  for (auto& text : circles_after(view, x).warnings())
    out.add_warnings(std::move(text));
  if (asked.change_flows().strict() && !out.warnings().empty())
    return error{ec::invalid_argument, out.warnings(0)};
  // These do not count for --strict, which scripts of several people may use.
  out.mutable_warnings()->Add(replaced.value().begin(), replaced.value().end());
  for (const auto& name : std::set(x.discard().begin(), x.discard().end()))
    out.set_discarded(out.discarded() + get_backlog_size(view, name));
  return out;
}

} // namespace

caf::result<proto::Reply>
trigger_scheduler_state::change(proto::Request asked) {
  auto promise = self->make_response_promise<proto::Reply>();
  changes.push_back({std::move(asked), promise, self->clock().now()});
  advance_changes();
  return promise;
}

void trigger_scheduler_state::advance_changes() {
  while (!changes.empty() && !changing_at) {
    auto& first = changes.front();
    auto time = self->clock().now();
    auto is_ready = store->read([&](const table_view& view, uint64_t) {
      if (!handover)
        handover.emplace(view, first.asked.change_flows().change());
      return has_handled(view, *handover)
             && (time >= first.since + max_wait_for_nodes
                 || handover->has_reached_nodes(view,
                                                positions.seen_by_all(time)));
    });
    if (!is_ready)
      end_change(refusal(is_ready.error()));
    else if (is_ready.value())
      propose_change();
    else if (time >= first.since + max_wait_for_events)
      end_change(refusal(ec::overloaded,
                         "earlier events of these triggers have yet to start "
                         "their runs; try again"));
    else
      return;
  }
}

bool trigger_scheduler_state::has_handled(const table_view& view,
                                          const event_handover& x) {
  return x.empty()
         || (planner.is_loaded() && planner.records().empty()
             && x.is_handled(view, planner.events().handled()));
}

void trigger_scheduler_state::propose_change() {
  auto asked = changes.front().asked;
  auto& x = *asked.mutable_change_flows()->mutable_change();
  auto time_ms = options.clock();
  record_defaults(x);
  if (auto okay = expect_format(*store, format_needed_by(x).format); !okay)
    return end_change(refusal(okay.error()));
  result<proto::ChangeFlowsReply> done = proto::ChangeFlowsReply{};
  auto read = store->read([&](const table_view& view, uint64_t) {
    done = review_change(view, asked, options.max_payload_bytes);
    if (done)
      add_schedule_edits(view, planner, time_ms, x);
  });
  if (!read || !done)
    return end_change(refusal(read ? done.error() : read.error()));
  proto::Command command;
  command.set_by(owner_named_by(asked.by()));
  auto& change = *command.mutable_definition();
  change = std::move(x);
  // Only the leader writes these.
  change.clear_cluster_since_events();
  change.clear_backlog();
  change.clear_events();
  handover->guard(change, planner.events().handled());
  changing_at = time_ms / 1'000;
  self->request(replicator, caf::infinite, command)
    .then(
      [this, change, done = std::move(done.value())](
        const proto::Outcome& outcome) { on_outcome(change, done, outcome); },
      [this](const caf::error& why) {
        end_change(refusal(to_error(unknown_outcome(why))));
        on_review();
      });
}

void trigger_scheduler_state::on_outcome(const proto::DefinitionCommand& x,
                                         const proto::ChangeFlowsReply& done,
                                         const proto::Outcome& outcome) {
  const auto& why
    = outcome.has_error() ? outcome.error() : outcome.definition().error();
  if (why.code() == 0) {
    proto::Reply reply;
    *reply.mutable_change_flows() = done;
    news.add(outcome.definition().version(), changed_keys(x));
    end_change(reply);
    return on_changed(x);
  }
  // An event has overtaken the change, which is proposed again.
  if (code_of(outcome.definition().error()) == ec::overloaded)
    changing_at.reset();
  else
    end_change(refusal(to_error(why)));
  on_review();
}

void trigger_scheduler_state::end_change(const proto::Reply& reply) {
  changes.front().answer.deliver(reply);
  changes.pop_front();
  handover.reset();
  changing_at.reset();
  for (auto& [event, f] : std::exchange(delayed_events, {}))
    emit(std::move(event), std::move(f));
}

void trigger_scheduler_state::on_changed(const proto::DefinitionCommand& x) {
  for (const auto& flow : x.put())
    planner.troubles().flow_changed(flow.name());
  auto read = store->read([&](const table_view& view, uint64_t) {
    for (const auto& trigger : changed_triggers(x)) {
      planner.changed(view, trigger, now());
      complaints.erase(trigger);
    }
  });
  if (!read || x.put_calendars_size() + x.remove_calendars_size() > 0)
    planner.restart();
  on_review(); // Nodes may be waiting for it.
}

} // namespace coppice
