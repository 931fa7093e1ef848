// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TRIGGER_SCHEDULER that answers requests from users.

#include "actors/tasks/task_reads.hpp"
#include "actors/triggers/trigger_scheduler.hpp"
#include "planning/calendar_scope.hpp"
#include "planning/definition_rules.hpp"
#include "planning/run_owners.hpp"
#include "planning/triggers/node_firings.hpp"
#include "planning/triggers/unstarted_firings.hpp"
#include "runtime/access/trust_concerns.hpp"
#include "runtime/event/event_data.hpp"
#include "runtime/flow/flow_start.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/trigger/firing.hpp"
#include "runtime/trigger/last_run_concern.hpp"
#include "runtime/trigger/trigger_answers.hpp"
#include "storage/rows/backlog_rows.hpp"
#include "storage/rows/last_run_rows.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/rows/trust_rows.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace coppice {

namespace {

constexpr uint32_t max_listed = 1'000;

/// A page ends with the trigger that exceeds this.
constexpr size_t max_listed_bytes = size_t{16} << 20;

constexpr uint32_t usual_firings = 20;

constexpr size_t most_failed_triggers = 200;

/// Adds a trigger to a reply, and when it is due next.
void describe(proto::DefinitionRow row, const due_list::entry* known,
              proto::TriggersReply& out) {
  auto& x = *out.add_triggers();
  row.mutable_flow()->clear_jobs();
  if (!row.flow().has_trigger())
    row.clear_flow();
  *x.mutable_definition() = std::move(row);
  if (known && known->wake != due_list::never)
    x.set_next_ms(known->wake * 1'000);
}

/// Returns the request that submits the run for a `FireRequest`.
result<proto::Request> fire_by_hand(const table_view& view,
                                    const proto::Request& asked, int64_t now) {
  auto& x = asked.fire();
  auto row = get_trigger(view, x.name());
  if (!row)
    return no_such_definition(view, x.name(), true);
  auto trigger = trigger_in(*row);
  flow_cache flows{view};
  auto run = COPPICE_TRY(make_firing(trigger, now, std::ref(flows)));
  run.set_idempotency_key(fired_by_hand(x.name()) + x.idempotency_key());
  mark_author(view, *row);
  return submit_by_hand(asked, author_of(*row), authors_of(view, trigger),
                        std::move(run));
}

/// Adds the last run of a trigger, what is wrong with it, and when nodes start
/// it next.
/// @param node Name of this node.
void add_outlook(const table_view& view, const trigger_troubles& troubles,
                 const std::vector<known_worker>& workers,
                 const std::string& node, int64_t now,
                 proto::TriggersReply::Item& x) {
  mark_author(view, *x.mutable_definition());
  auto trigger = trigger_in(x.definition());
  if (auto last
      = get_last_run(view, definition_kind::trigger, trigger.name())) {
    if (last->has_skipped())
      x.set_allocated_skipped(last->release_skipped());
    if (last->state() != proto::TASK_STATE_UNSPECIFIED)
      *x.mutable_last() = std::move(*last);
  }
  x.set_backlog(get_backlog_size(view, trigger.name()));
  if (x.definition().paused())
    return;
  x.set_trouble(troubles.describe(trigger.name(), now));
  if (!is_for_nodes(trigger)) {
    // That is the time of its next try.
    if (x.next_ms() <= (now + retry_pause_s) * 1'000
        && !troubles.why_waiting(trigger.name(), now).empty())
      x.clear_next_ms();
    return;
  }
  x.clear_next_ms(); // That is when the cluster checks on the nodes.
  // Nodes do not get the flows of members, and can only report them missing.
  if (auto okay
      = check_flow_owners(x.definition().owner(), authors_of(view, trigger));
      !okay)
    x.set_trouble("cannot start: " + okay.error().message);
  if (x.trouble().empty() && service_of(trigger).empty()
      && workers_for(trigger, workers).empty())
    x.set_trouble("has no node to run on: no worker has the required labels");
  auto delay = delay_of(trigger);
  auto times = schedule_of(view, trigger, node);
  if (!times && x.trouble().empty())
    x.set_trouble("has no known next time: " + times.error().message);
  if (auto next = times ? times.value().next(now - delay) : std::nullopt)
    x.set_next_ms((*next + delay) * 1'000);
}

/// Names the triggers whose last run failed or was missed, unless they are
/// paused.
/// @param product Only those of this product; empty: all.
void add_failed_triggers(const table_view& view, const std::string& product,
                         int64_t now, proto::TriggersReply& out) {
  size_t count = 0;
  size_t skipping = 0;
  auto add = [&](proto::Concern x) {
    x.set_product(product);
    *out.add_concerns() = std::move(x);
  };
  for_each_last_firing(view, [&](const proto::LastRun& x) {
    if (!product.empty() && product_of_flow(x.trigger()) != product)
      return;
    if (auto row = skips_for_long(x.skipped()) ? get_trigger(view, x.trigger())
                                               : std::nullopt;
        row && !row->paused() && ++skipping <= most_failed_triggers)
      add(concern_of_skips(x));
    auto row
      = needs_attention(x) ? get_trigger(view, x.trigger()) : std::nullopt;
    if (!row || row->paused() || ++count > most_failed_triggers)
      return;
    auto zone = time_zone::find(trigger_in(*row).schedule().zone());
    add(concern_of(x, zone ? zone.value() : time_zone{}, now));
  });
  if (count <= most_failed_triggers)
    return;
  proto::Concern rest;
  rest.set_weight(proto::Concern::WARNING);
  rest.set_text("the last run of "
                + std::to_string(count - most_failed_triggers)
                + " more triggers failed or was missed");
  rest.set_hint("coppice trigger list");
  rest.set_about("/v1/triggers");
  add(std::move(rest));
}

/// Names the paused triggers that have a backlog.
/// @param product Only those of this product; empty: all.
void add_paused_backlogs(const table_view& view, const std::string& product,
                         proto::TriggersReply& out) {
  size_t count = 0;
  for (const auto& name : get_backlogged(view)) {
    auto row = product.empty() || product_of_flow(name) == product
                 ? get_trigger(view, name)
                 : std::nullopt;
    if (!row || !row->paused())
      continue;
    if (++count > most_failed_triggers)
      return;
    auto size = get_backlog_size(view, name);
    auto& x = *out.add_concerns();
    x.set_weight(proto::Concern::NOTICE);
    x.set_text("trigger " + name + " is paused, with " + std::to_string(size)
               + (size == 1 ? " event" : " events") + " in its backlog");
    x.set_hint("coppice trigger resume " + name);
    x.set_about("/v1/triggers");
    x.set_product(product);
  }
}

/// Names the paused triggers of each owner who is revoked.
/// @param product Only those of this product; empty: all.
void add_revoked_owners(const table_view& view,
                        const std::set<std::string>& paused,
                        const std::string& product, proto::TriggersReply& out) {
  std::map<std::string, std::vector<std::string>> by_owner;
  for (const auto& name : paused)
    if (product.empty() || product_of_flow(name) == product)
      if (auto row = get_trigger(view, name))
        by_owner[row->owner()].push_back(name);
  for (const auto& [owner, names] : by_owner) {
    if (!is_locked_out(view, owner))
      continue;
    auto& x = *out.add_concerns();
    x.set_weight(proto::Concern::NOTICE);
    x.set_text(owner
               + " is revoked, so these triggers are paused until "
                 "somebody takes them over: "
               + some_names(names));
    x.set_hint("coppice trigger show " + names.front());
    x.set_about("/v1/triggers");
    x.set_product(product);
  }
}

/// Adds what is wrong with the triggers that the author of *asked* may see.
void add_trigger_concerns(const table_view& view, const proto::Request& asked,
                          const trigger_planner& planner, int64_t now,
                          proto::TriggersReply& out) {
  auto caller = get_person(view, owner_named_by(asked.by()));
  if (!caller.is_member()) {
    caller.clear_products();
    caller.add_products("");
  }
  for (auto& product : caller.products()) {
    planner.troubles().add_concerns(now, out, product);
    add_failed_triggers(view, product, now, out);
    add_paused_backlogs(view, product, out);
    add_revoked_owners(view, planner.paused(), product, out);
  }
}

} // namespace

caf::result<proto::Reply>
trigger_scheduler_state::on_request(const proto::Request& x) {
  if (x.has_change_flows())
    return change(x);
  if (x.has_triggers()) {
    if (planner.is_loaded())
      return list(x);
    lists.emplace_back(x, self->make_response_promise<proto::Reply>());
    return lists.back().second;
  }
  if (x.has_emit())
    return on_emit(x);
  if (x.has_ended())
    return options.place ? note_ends(x.ended()) : on_ended(x.ended());
  if (x.has_follow())
    return on_follow(x.follow());
  if (x.has_mirror() && options.place)
    return on_mirror(x.mirror());
  if (x.has_fire())
    return fire(x);
  if (x.has_firings())
    return firings(x.firings());
  return refusal(ec::protocol_violation,
                 "the trigger scheduler does not know this request");
}

// -- lists --------------------------------------------------------------------

proto::Reply trigger_scheduler_state::list(const proto::Request& asked) const {
  auto& x = asked.triggers();
  return read_tables(
    *store, [&](const table_view& view, proto::Reply& reply) -> result<> {
      auto& out = *reply.mutable_triggers();
      auto& all = planner.triggers();
      auto workers = workers_in(get_list_rows(view), get_time(view).date_ms);
      auto add_calendar = [&](const std::optional<proto::Calendar>& found) {
        if (found)
          *out.add_calendars() = *found;
      };
      for (auto& wanted : x.names())
        if (auto row = get_trigger(view, wanted)) {
          auto trigger = trigger_in(*row);
          for (auto& calendar : trigger.schedule().except())
            if (!x.is_for_change())
              add_calendar(find_calendar(view, trigger, calendar));
          describe(std::move(*row), all.find(wanted), out);
        } else {
          add_calendar(find_calendar(view, asked, wanted));
        }
      if (!x.names().empty()) {
        for (auto& found : *out.mutable_triggers())
          add_outlook(view, planner.troubles(), workers, options.self.node,
                      now(), found);
        return ok();
      }
      auto limit
        = x.limit() == 0 ? max_listed : std::min(x.limit(), max_listed);
      auto next = all.all().upper_bound(x.after());
      if (x.after().empty())
        add_trigger_concerns(view, asked, planner, now(), out);
      batch_room room{{limit, max_listed_bytes}};
      for (; next != all.all().end() && !room.is_full(); ++next) {
        if (auto row = get_trigger(view, next->first)) {
          describe(std::move(*row), &next->second, out);
          room.take(out.triggers().rbegin()->ByteSizeLong());
        }
        out.set_next(next->first);
      }
      if (next == all.all().end())
        out.clear_next();
      for (auto& found : *out.mutable_triggers())
        add_outlook(view, planner.troubles(), workers, options.self.node, now(),
                    found);
      return ok();
    });
}

// -- runs ---------------------------------------------------------------------

caf::result<proto::Reply>
trigger_scheduler_state::fire(const proto::Request& x) {
  if (planner.is_awaited_by_nodes(std::string{fired_prefix} + x.fire().name()))
    return fire_at_nodes(x.fire());
  result<proto::Request> submit = error{ec::not_found, ""};
  auto read = store->read([&](const table_view& view, uint64_t) {
    submit = fire_by_hand(view, x, now());
  });
  if (!read || !submit)
    return refusal(read ? submit.error() : read.error());
  return self->delegate(front, std::move(submit.value()));
}

caf::result<proto::Reply>
trigger_scheduler_state::fire_at_nodes(const proto::FireRequest& x) {
  auto row = store->read([&](const table_view& view, uint64_t) {
    return get_trigger(view, x.name());
  });
  if (row && row.value() && row.value()->paused())
    return refusal(ec::conflict, "nodes do not start " + x.name()
                                   + " while it is paused; resume it first");
  proto::NoteCommand note;
  note.set_name(std::string{fired_prefix} + x.name());
  note.set_text("start trigger " + x.name() + " on its nodes");
  note.set_data("{}");
  if (!x.idempotency_key().empty())
    note.set_key(note.name() + " " + x.idempotency_key());
  auto promise = self->make_response_promise<proto::Reply>();
  emit(std::move(note), [promise](const proto::Reply& y) mutable {
    proto::Reply out;
    // No id: there is one run on each node.
    out.mutable_submit()->add_items();
    promise.deliver(y.has_error() ? y : out);
  });
  return promise;
}

caf::result<proto::Reply>
trigger_scheduler_state::firings(const proto::FiringsRequest& x) {
  std::optional<proto::DefinitionRow> row;
  result<schedule> times = error{ec::not_found, ""};
  auto read = store->read([&](const table_view& view, uint64_t) {
    row = get_trigger(view, x.name());
    times = row ? schedule_of(view, trigger_in(*row), options.self.node)
                : no_such_definition(view, x.name(), true);
  });
  // Without its time zone a trigger has no known times, but still its runs.
  if (!times && times.error().code == ec::system_failure)
    times = schedule{};
  if (!read || !times)
    return refusal(read ? times.error() : read.error());
  firing_history history{std::move(times.value()), trigger_in(*row),
                         row->paused() ? now() : row->since_ms() / 1'000,
                         x.limit() == 0 ? usual_firings
                                        : std::min(x.limit(), max_listed)};
  if (is_for_nodes(history.trigger))
    return read_tables(
      *store, [&](const table_view& view, proto::Reply& reply) -> result<> {
        auto& out = *reply.mutable_firings();
        add_node_firings(view, history.trigger, history.limit, out);
        out.MergeFrom(unstarted_firings(view, planner, history, now()));
        add_missed(history, now(), out);
        return ok();
      });
  auto unstarted = store->read([&](const table_view& view, uint64_t) {
    return unstarted_firings(view, planner, history, now());
  });
  if (!unstarted)
    return refusal(unstarted.error());
  proto::Request request;
  auto& what = *request.mutable_list();
  what.set_product(product_of_flow(x.name()));
  what.set_trigger(x.name());
  what.set_newest_first(true);
  what.set_limit(history.limit);
  auto promise = self->make_response_promise<proto::Reply>();
  self->request(front, caf::infinite, std::move(request))
    .then(
      [this, promise, history,
       others = std::move(unstarted.value())](proto::Reply& runs) mutable {
        if (!runs.has_error())
          *runs.mutable_firings()
            = merge_firings(history, runs.list(), now(), others);
        promise.deliver(std::move(runs));
      },
      [promise](const caf::error& why) mutable {
        promise.deliver(refusal(to_error(lost_read(why))));
      });
  return promise;
}

} // namespace coppice
