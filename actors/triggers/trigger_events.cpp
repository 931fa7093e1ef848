// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the TRIGGER_SCHEDULER that handles events.

#include "actors/triggers/trigger_scheduler.hpp"
#include "planning/triggers/cluster_start.hpp"
#include "planning/triggers/end_news.hpp"
#include "runtime/event/event_data.hpp"
#include "runtime/os/log.hpp"
#include "runtime/share/owner.hpp"
#include "runtime/task/task_state.hpp"
#include "runtime/text/utf8.hpp"
#include "storage/rows/event_key_rows.hpp"
#include "storage/rows/node_list_rows.hpp"
#include "storage/rows/trust_rows.hpp"

#include <memory>
#include <utility>

namespace coppice {

namespace {

/// Number of events that triggers are behind, above which more are refused.
/// Those in backlogs do not count.
constexpr uint64_t max_unhandled = 5'000;

constexpr size_t longest_text = 1'000;

constexpr size_t longest_key = 256;

/// Returns the event that a note will become, without its number and date.
proto::Event event_of_note(const proto::NoteCommand& x) {
  proto::Event event;
  event.set_kind(proto::Event::NOTE);
  event.set_name(x.name());
  event.set_data(x.data());
  event.set_by(x.by());
  event.set_is_by_admin(x.is_by_admin());
  *event.mutable_products() = x.products();
  return event;
}

} // namespace

caf::result<proto::Reply>
trigger_scheduler_state::on_emit(const proto::Request& asked) {
  auto& x = asked.emit();
  auto data = x.data().empty() ? "{}" : x.data();
  auto okay = check_own_event(x.name());
  if (okay)
    okay = check_event_data(data);
  if (okay && x.idempotency_key().size() > longest_key)
    okay = error{ec::invalid_argument,
                 "the key of an event must have at most 256 bytes"};
  if (!okay)
    return refusal(okay.error());
  proto::NoteCommand note;
  note.set_name(x.name());
  note.set_data(data);
  note.set_by(asked.by());
  note.set_text(clean_utf8(x.name() + " " + data, longest_text));
  if (!x.idempotency_key().empty())
    note.set_key(x.name() + " " + x.idempotency_key());
  note.set_is_by_admin(asked.role() == proto::ADMIN);
  if (asked.role() == proto::MEMBER) {
    auto member = store->read([&](const table_view& view, uint64_t) {
      return get_person(view, owner_named_by(asked.by()));
    });
    if (!member || member.value().products().empty())
      return refusal(ec::forbidden, asked.by() + " has no product");
    *note.mutable_products() = member.value().products();
    // A member must not use up the key of somebody else's event.
    if (!note.key().empty())
      note.set_key(member.value().name() + ": " + note.key());
  }
  auto event = event_of_note(note);
  if (auto room = check_backlogs(event); !room && !find_key(note.key()))
    return refusal(room.error());
  auto promise = self->make_response_promise<proto::Reply>();
  emit(std::move(note), [this, promise, event](auto& said) mutable {
    auto reply = said;
    if (reply.has_emit())
      reply.mutable_emit()->set_awaited(is_accepted(event));
    promise.deliver(std::move(reply));
  });
  return promise;
}

caf::result<proto::Reply>
trigger_scheduler_state::on_ended(const proto::EndedRequest& x) {
  if (!planner.is_loaded())
    return refusal(ec::not_leader,
                   "the triggers are still being loaded; try again");
  auto promise = self->make_response_promise<proto::Reply>();
  tell_ends(x,
            [promise](const proto::Reply& y) mutable { promise.deliver(y); });
  return promise;
}

void trigger_scheduler_state::tell_ends(const proto::EndedRequest& x,
                                        const reply_handler& f) {
  auto planned = store->read([&](const table_view& view, uint64_t) {
    return plan_end_news(view, x, [this](auto& y) { return is_awaited(y); });
  });
  if (!planned)
    return f(refusal(planned.error()));
  auto& [events, last_runs] = planned.value();
  auto open = std::make_shared<size_t>(events.size() + 1);
  auto all = std::make_shared<proto::Reply>();
  all->mutable_ended();
  auto one_done = [f, open, all](const proto::Reply& y) {
    if (y.has_error())
      *all = y;
    if (--*open == 0)
      f(*all);
  };
  for (auto& note : events)
    emit(std::move(note), one_done);
  if (last_runs.last_runs().empty())
    return one_done({});
  proto::Command command;
  *command.mutable_definition() = std::move(last_runs);
  self->request(replicator, caf::infinite, std::move(command))
    .then(
      [one_done](const proto::Outcome& outcome) {
        one_done(outcome.has_error() ? refusal(to_error(outcome.error()))
                                     : proto::Reply{});
      },
      [one_done](const caf::error& why) {
        one_done(refusal(to_error(unknown_outcome(why))));
      });
}

void trigger_scheduler_state::emit(proto::NoteCommand x, reply_handler f) {
  if (handover && handover->delays(x.name()))
    return delayed_events.push_back({std::move(x), std::move(f)});
  proto::Reply reply;
  if (auto known = find_key(x.key())) {
    reply.mutable_emit()->set_number(*known);
    return f(reply);
  }
  if (last_event() > planner.events().handled() + max_unhandled)
    return f(refusal(ec::overloaded, "more than 5000 events are waiting to "
                                     "start their triggers; try again later"));
  if (!x.key().empty()) {
    x.set_dedupe_ms(options.dedupe_window.count());
    auto& others = emitting[x.key()];
    others.push_back(std::move(f));
    if (others.size() > 1)
      return;
    f = [this, key = x.key()](const proto::Reply& y) {
      auto waiting = emitting.extract(key);
      for (auto& one : waiting.mapped())
        one(y);
    };
  }
  proto::Command command;
  *command.mutable_note() = std::move(x);
  self->request(replicator, caf::infinite, std::move(command))
    .then(
      [this, f](const proto::Outcome& outcome) {
        auto& why
          = outcome.has_error() ? outcome.error() : outcome.note().error();
        proto::Reply y;
        if (why.code() == 0)
          y.mutable_emit()->set_number(outcome.note().number());
        else
          y = refusal(to_error(why));
        f(y);
        on_review();
      },
      [f](const caf::error& why) {
        f(refusal(to_error(unknown_outcome(why))));
      });
}

std::optional<uint64_t>
trigger_scheduler_state::find_key(const std::string& key) const {
  auto read = store->read([&](const table_view& view, uint64_t) {
    return find_event_key(view, key);
  });
  return read ? read.value() : std::nullopt;
}

bool trigger_scheduler_state::is_accepted(const proto::Event& event) const {
  // Nodes do not get the events of members.
  if (event.products().empty() && planner.is_awaited_by_nodes(event.name()))
    return true;
  auto read = store->read([&](const table_view& view, uint64_t) {
    return planner.events().is_accepted(view, event);
  });
  return read && read.value();
}

result<>
trigger_scheduler_state::check_backlogs(const proto::Event& event) const {
  auto full = COPPICE_TRY(store->read([&](const table_view& view, uint64_t) {
    auto has_room = get_count(view, definition_count::backlog_bytes)
                    < options.max_backlog_bytes;
    return planner.events().find_full(view, event,
                                      has_room ? options.max_backlog : 1);
  }));
  if (full.empty())
    return ok();
  return error{ec::overloaded, "too many events are waiting for the trigger "
                                 + full + "; 'coppice status' shows why"};
}

void trigger_scheduler_state::watch_start(uint64_t last) {
  auto settled = self->clock().now() >= since + options.settled;
  std::pair here{last, settled};
  if (options.self.node.empty() || watched == here)
    return;
  watched = here;
  auto found = store->read([&](const table_view& view, uint64_t) {
    return note_start(view, options.self, settled);
  });
  if (!found || !found.value())
    return;
  proto::Command command;
  *command.mutable_note() = std::move(*found.value());
  self->request(replicator, caf::infinite, std::move(command))
    .then([](const proto::Outcome&) { /* The tables have it. */ },
          [this](const caf::error&) { watched.reset(); });
}

uint64_t trigger_scheduler_state::last_event() const {
  auto read = store->read([](const table_view& view, uint64_t) {
    return get_node_list_head(view).last_event;
  });
  return read ? read.value() : 0;
}

} // namespace coppice
