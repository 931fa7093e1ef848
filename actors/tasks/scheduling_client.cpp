// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/tasks/scheduling_client.hpp"

#include "actors/replies.hpp"
#include "runtime/dispatch/offer_messages.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/os/log.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/task_tables.hpp"

#include <caf/actor_cast.hpp>

#include <algorithm>
#include <set>
#include <utility>

namespace coppice {

namespace {

using namespace std::chrono_literals;

using ms = std::chrono::milliseconds;

/// To the rules for workers, a client never restarts.
constexpr uint64_t incarnation = 1;

ms tick_interval(ms lease) {
  return std::clamp<ms>(lease / 10, 10ms, 1'000ms);
}

} // namespace

// -- initialization -----------------------------------------------------------

void scheduling_client_state::init(scheduling_client_options xs,
                                   scheduling_client_contacts ys,
                                   std::shared_ptr<const tables> db) {
  options = std::move(xs);
  contacts = std::move(ys);
  store = std::move(db);
  connection = options.connection;
  book = client_leases{options.lease, tick_interval(options.lease)};
  asked_at = reported_at = self->clock().now();
  recall_kinds();
  self->delayed_send(self, tick_interval(options.lease), atom::tick::value);
  if (!kinds.empty())
    connect();
}

std::string scheduling_client_state::node() const {
  return client_node(options.client);
}

// -- handlers -----------------------------------------------------------------

caf::result<proto::Reply>
scheduling_client_state::on_request(proto::Request& x) {
  ++requests;
  asked_at = self->clock().now();
  auto promise = self->make_response_promise<proto::Reply>();
  if (x.has_lease_tasks())
    lease_tasks(x.lease_tasks(), promise);
  else if (x.has_client_lease())
    take_news(std::move(*x.mutable_client_lease()), promise);
  else
    promise.deliver(
      refusal(ec::protocol_violation,
              "the scheduling client does not know this request"));
  return promise;
}

void scheduling_client_state::on_assignments(const proto::Assignments& xs) {
  seen = std::max(seen, xs.number());
  if (state == phase::connected)
    return hand_out({xs.items().begin(), xs.items().end()});
  // Only the welcome tells whether they belong to this client.
  early.insert(early.end(), xs.items().begin(), xs.items().end());
}

void scheduling_client_state::on_stop(const proto::StopAttempts& x) {
  for (auto& ref : x.refs()) {
    auto key = to_attempt_key(ref);
    auto* held = book.find(key);
    if (x.reason() != proto::LEASE_EXPIRED)
      book.stop(key, x.reason());
    else if (!held || !held->end) // An end is judged when it is acknowledged.
      book.refuse(key);
  }
}

void scheduling_client_state::on_tick() {
  self->delayed_send(self, tick_interval(options.lease), atom::tick::value);
  auto now = self->clock().now();
  auto silent = book.expired(now);
  for (auto& key : silent)
    book.finish(key, end_of_silence(key, options.client, options.lease));
  if (!silent.empty())
    log::warn("{} ended {} leases of client {}: it did not renew them in time",
              options.group, silent.size(), options.client);
  if (state == phase::idle && (book.size() > 0 || !asks.empty()))
    connect();
  auto due = now - reported_at >= options.lease / 4;
  if (!silent.empty() || (due && !reporting))
    send_report();
  else if (due)
    send_keepalive();
  auto busy = book.size() > 0 || !asks.empty() || !unheard.empty()
              || !waiting.empty() || !reported.empty() || !uploads.empty();
  if (!busy && now - asked_at >= options.idle)
    self->send(contacts.owner, client_idle{options.client, requests});
}

void scheduling_client_state::on_exit() {
  auto gone
    = refusal(ec::not_leader,
              options.group + " is no longer led by this manager; try again");
  for (auto& [number, x] : asks)
    for (auto& promise : x.promises)
      promise.deliver(gone);
  for (auto& x : unheard)
    x.promise.deliver(gone);
  for (auto* xs : {&waiting, &reported})
    for (auto& x : *xs)
      x.promise.deliver(gone);
  for (auto& [key, x] : uploads)
    x.promise.deliver(gone);
  asks.clear();
  unheard.clear();
  waiting.clear();
  reported.clear();
  uploads.clear();
}

// -- parts: connection --------------------------------------------------------

void scheduling_client_state::connect() {
  state = phase::greeting;
  ++connection;
  proto::Hello hello;
  hello.set_node(node());
  hello.set_incarnation(incarnation);
  hello.set_protocol(protocol_version);
  hello.set_connection(connection);
  hello.set_slots(max_client_leases);
  for (auto& label : labels)
    hello.add_labels(label);
  auto read = store->read([&](const table_view& view, uint64_t) {
    for (auto& kind : kinds)
      *hello.add_kinds() = defaults.info(kind, get_kind(view, kind));
    // Includes leases whose assignments are still on their way here.
    for (auto& lease : get_leases_of(view, node()))
      assign_ref(*hello.add_holds(), {lease.task, lease.attempt});
  });
  if (!read) {
    proto::Error why;
    set_error(why, read.error());
    return lose(why);
  }
  // No deadline: the TASK_TRACKER ends together with this actor.
  self
    ->request(contacts.tracker, caf::infinite, hello,
              caf::actor_cast<worker_actor>(self))
    .then([this, hello](const proto::Welcome& x) { on_welcome(hello, x); },
          [this, hello](const caf::error& err) {
            if (hello.connection() == connection)
              lose(unknown_outcome(err));
          });
}

void scheduling_client_state::on_welcome(const proto::Hello& hello,
                                         const proto::Welcome& x) {
  // These have ended, even if this connection is outdated.
  for (auto& ref : x.missing())
    book.refuse(to_attempt_key(ref));
  if (hello.connection() != connection)
    return;
  if (x.has_error())
    return lose(x.error());
  state = phase::connected;
  auto now = self->clock().now();
  std::set<attempt_key> current;
  for (auto& ref : hello.holds())
    current.insert(to_attempt_key(ref));
  for (auto& ref : x.obsolete())
    current.erase(to_attempt_key(ref));
  for (auto& key : current)
    if (!book.find(key))
      book.grant(key, wall_clock_ms(), now);
  // Leases missing from the tables have ended. Newer ones are in `early`.
  std::set<attempt_key> over;
  for (auto& [key, held] : book.all())
    if (current.count(key) == 0 && !held.end)
      over.insert(key);
  for (auto& key : over)
    book.erase(key);
  for (auto& ref : x.cancelled())
    book.stop(to_attempt_key(ref), proto::CANCEL_REQUESTED);
  hand_out(std::exchange(early, {}));
  for (auto& news : std::exchange(unheard, {}))
    take_news(std::move(news.what), news.promise);
  send_pull();
  send_report();
}

void scheduling_client_state::lose(const proto::Error& why) {
  state = phase::idle; // The next tick retries.
  log::warn("{} cannot serve client {} at the moment: {}", options.group,
            options.client, why.message());
  proto::Reply refused;
  *refused.mutable_error() = why;
  for (auto i = asks.begin(); i != asks.end(); i = asks.begin()) {
    i->second.reply = refused;
    answer(i);
  }
  for (auto& x : std::exchange(unheard, {}))
    x.promise.deliver(refused);
  for (auto& x : std::exchange(waiting, {}))
    x.promise.deliver(refused);
}

void scheduling_client_state::send_pull() {
  if (state != phase::connected)
    return;
  uint32_t wanted = 0;
  for (auto& [number, x] : asks)
    wanted += x.limit;
  auto room = max_client_leases - std::min(max_client_leases, book.size());
  proto::Pull x;
  x.set_node(node());
  x.set_incarnation(incarnation);
  x.set_connection(connection);
  x.set_seen(seen);
  // All are the same, so none are saved up for a task that takes several.
  x.set_free(std::min(wanted, static_cast<uint32_t>(room)));
  x.set_idle(x.free());
  x.set_slots(std::max(x.free(), 1u));
  holdings taken;
  for (auto& [key, lease] : book.all())
    if (!lease.end && !is_private_client(x.node()))
      taken[key.task.product] += 1;
  write_holdings(taken, x);
  for (auto& kind : kinds)
    x.add_kinds(kind);
  for (auto& label : labels)
    x.add_labels(label);
  self->send(contacts.scheduler, std::move(x),
             caf::actor_cast<worker_actor>(self));
}

// -- scheduling_client --------------------------------------------------------

scheduling_client_impl::behavior_type scheduling_client(
  observed_pointer<scheduling_client_impl, scheduling_client_state> self,
  scheduling_client_options options, scheduling_client_contacts contacts,
  std::shared_ptr<const tables> store) {
  self->state.init(std::move(options), std::move(contacts), std::move(store));

  return {
    [self](const proto::Assignments& xs) { self->state.on_assignments(xs); },
    [self](const proto::StopAttempts& x) { self->state.on_stop(x); },
    [](const proto::LogRequest& x) {
      if (x.has_folder() || x.has_attach() || x.wants_series())
        return refusal(x.has_folder() ? ec::not_found : ec::conflict,
                       "task " + x.id()
                         + " was leased by a scheduling client, not by a node");
      proto::Reply reply; // Clients keep their own output.
      reply.mutable_log()->set_attempt(x.attempt());
      reply.mutable_log()->set_missing(true);
      return reply;
    },
    [self](proto::Request& x) { return self->state.on_request(x); },
    [self](lease_wait_over x) { self->state.on_wait_over(x.number); },
    [self](atom::tick) { self->state.on_tick(); },
  };
}

} // namespace coppice
