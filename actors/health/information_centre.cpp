// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/health/information_centre.hpp"

#include "actors/replies.hpp"
#include "actors/ticks.hpp"
#include "runtime/health/changes_parts.hpp"
#include "runtime/health/node_card.hpp"
#include "runtime/health/node_message.hpp"
#include "runtime/os/log.hpp"
#include "runtime/release.hpp"
#include "storage/rows/node_list_rows.hpp"

#include <pthread.h>

#include <algorithm>
#include <thread>
#include <utility>

namespace coppice {

namespace {

/// Maximum number of refused nodes that are remembered.
constexpr size_t max_refusals = 1'000;

/// See `gather_keep_alives`.
constexpr auto gather_time_per_node = std::chrono::microseconds{4};
constexpr auto min_gather_time = std::chrono::microseconds{2'000};
constexpr auto max_gather_time = std::chrono::microseconds{10'000};

} // namespace

// -- initialization -----------------------------------------------------------

result<> information_centre_state::init(information_centre_options xs,
                                        std::shared_ptr<const tables> db,
                                        state_replicator_actor log) {
  options = std::move(xs);
  store = std::move(db);
  replicator = std::move(log);
  std::vector<node_entry> rows;
  node_list_head head;
  auto read = store->read([&](const table_view& view, uint64_t) {
    rows = get_list_rows(view);
    head = get_node_list_head(view);
  });
  if (!read)
    return read.as_failure();
  list.emplace(node_table{options.cluster, rows, head.version, head.forgotten},
               options.limits, options.brake, now());
  leads_since = now();
  schedule_tick(self, options.limits.tick());
  return ok();
}

// -- nodes --------------------------------------------------------------------

caf::result<proto::RegistrationReply>
information_centre_state::on_register(const proto::Registration& x,
                                      const state_monitor_actor& from) {
  proto::RegistrationReply reply;
  reply.set_interval_ms(
    std::chrono::ceil<std::chrono::milliseconds>(options.limits.interval())
      .count());
  reply.set_limit_ms(options.limits.limit.count());
  if (refuse_stranger(x, reply))
    return reply;
  auto promise = self->make_response_promise<proto::RegistrationReply>();
  if (auto why = refuse(x)) {
    if (lives_elsewhere(x))
      twins[x.node()] = now();
    if (refusals.size() > max_refusals)
      refusals.clear();
    if (std::exchange(refusals[x.node()], why->message) != why->message)
      log::warn("{} refuses node {}: {}", name, x.node(), why->message);
    set_error(*reply.mutable_error(), *why);
    promise.deliver(std::move(reply));
    return promise;
  }
  worker_key start{x.node(), x.incarnation()};
  if (may_be_deposed()) {
    list->heard(start, now());
    set_error(*reply.mutable_error(),
              {ec::not_leader,
               "this manager is waiting for its disk, and another "
               "manager may be the leader by now; try again"});
    promise.deliver(std::move(reply));
    return promise;
  }
  if (list->heard(start, now()) == admission::known) {
    subscribe(start, from);
    promise.deliver(std::move(reply));
    return promise;
  }
  proto::NodeCommand command;
  command.set_node(x.node());
  command.set_incarnation(x.incarnation());
  command.set_registered(x.card());
  propose(std::move(command),
          [this, start, from, reply,
           promise](const std::optional<proto::Error>& failed) mutable {
            reply.set_cluster_id(cluster_id());
            if (failed)
              *reply.mutable_error() = *failed;
            else if (list->heard(start, now()) == admission::known)
              subscribe(start, from);
            else // A later start was faster.
              set_error(*reply.mutable_error(),
                        {ec::conflict, "a newer process of node " + start.node
                                         + " has registered"});
            promise.deliver(std::move(reply));
          });
  return promise;
}

std::optional<error>
information_centre_state::refuse(const proto::Registration& x) const {
  if (x.cluster() != options.cluster)
    return error{ec::invalid_argument,
                 other_cluster(options.cluster, x.node(), x.cluster())};
  if (x.protocol() != protocol_version)
    return error{ec::protocol_violation,
                 "node " + x.node() + " speaks protocol "
                   + std::to_string(x.protocol()) + ", this manager speaks "
                   + std::to_string(protocol_version)};
  if (!is_supported_release(decode_card(x.card()).version()))
    return unsupported_node(x.node());
  worker_key start{x.node(), x.incarnation()};
  auto* row = list->table().find(x.node());
  if (admit(row, start) == admission::over)
    return error{
      ec::conflict,
      "node " + x.node() + " must restart: "
        + (row->start == start
             ? "it has left the cluster"
             : "a newer process with the same node.id has registered")};
  if (lives_elsewhere(x))
    return error{ec::overloaded, "a node " + x.node() + " is alive at "
                                   + decode_card(row->card).address()
                                   + ", and this one is at "
                                   + decode_card(x.card()).address()
                                   + ": each node needs a unique node.id"};
  return std::nullopt;
}

bool information_centre_state::lives_elsewhere(
  const proto::Registration& x) const {
  auto* row = list->table().find(x.node());
  if (!row || row->state != node_state::healthy
      || row->start.incarnation >= x.incarnation())
    return false;
  auto own = decode_card(x.card());
  auto other = decode_card(row->card);
  if (own.keeper() == other.keeper()
      && (own.keeper() != 0 || own.address() == other.address()))
    return false;
  // A twin must not slip in while the other looks for a new leader.
  auto known = list->book(x.node()).find(x.node(), now());
  return x.is_twin()
         || (subscribers.contains(x.node()) && known && !known->suspected);
}

void information_centre_state::subscribe(const worker_key& start,
                                         const state_monitor_actor& who) {
  twins.erase(start.node);
  activities().name_peer(who.node(), "node " + start.node);
  auto& x = subscribers[start.node];
  if (x.handle && x.handle != who) {
    self->demonitor(x.handle.address());
    nodes.erase(x.handle.address());
  }
  if (nodes.emplace(who.address(), start.node).second)
    self->monitor(who);
  x = {start.incarnation, who};
  verify(start);
}

void information_centre_state::gather_keep_alives() const {
  auto time = gather_time_per_node * std::ssize(subscribers);
  if (time >= min_gather_time && has_own_thread() && self->mailbox().empty())
    std::this_thread::sleep_for(std::min(time, max_gather_time));
}

proto::KeepAliveAck
information_centre_state::on_keep_alive(const proto::KeepAlive& x) {
  gather_keep_alives();
  worker_key start{x.node(), x.incarnation()};
  auto said = list->heard(start, now());
  auto known = subscribers.find(x.node());
  // Its connection was lost in between, so it is told of no changes.
  if (said == admission::known
      && (known == subscribers.end()
          || known->second.incarnation != x.incarnation()))
    said = admission::fresh;
  if (known != subscribers.end()) {
    known->second.troubles.assign(x.troubles().begin(), x.troubles().end());
    known->second.lagging.assign(x.lagging().begin(), x.lagging().end());
    known->second.disk = x.disk();
    known->second.has_reported = true;
    if (x.has_resources())
      known->second.resources = x.resources();
  }
  // The node is told why when it tries to register.
  if (said == admission::known && may_be_deposed())
    said = admission::fresh;
  proto::KeepAliveAck ack;
  ack.set_admission(static_cast<uint32_t>(said));
  *ack.mutable_version() = to_message(list->table(x.node()).version());
  ack.set_state_ms(state_now());
  ack.set_cluster_id(cluster_id());
  return ack;
}

void information_centre_state::on_query(proto::NodeQuery& x) {
  auto node = x.node();
  if (!queries.insert_or_assign(node, std::move(x)).second)
    return;
  askers.push_back(std::move(node));
  if (askers.size() == 1)
    self->send(self, atom::dispatch::value);
}

void information_centre_state::on_dispatch() {
  auto x = std::move(queries.extract(askers.front()).mapped());
  askers.pop_front();
  if (!askers.empty())
    self->send(self, atom::dispatch::value);
  auto known = subscribers.find(x.node());
  if (known == subscribers.end()
      || known->second.incarnation != x.incarnation())
    return; // Its next keep-alive tells it to register.
  auto changes = list->table(x.node()).since(from_message(x.version()));
  for_each_part(changes, x.asked(), [&](proto::NodeChangesPart&& part) {
    self->send(known->second.handle, std::move(part));
  });
}

caf::result<proto::LeaveAck>
information_centre_state::on_leave(const proto::Leave& x) {
  auto promise = self->make_response_promise<proto::LeaveAck>();
  proto::NodeCommand command;
  command.set_node(x.node());
  command.set_incarnation(x.incarnation());
  command.set_left(true);
  propose(std::move(command),
          [promise](const std::optional<proto::Error>& failed) mutable {
            proto::LeaveAck ack;
            if (failed)
              *ack.mutable_error() = *failed;
            promise.deliver(std::move(ack));
          });
  return promise;
}

void information_centre_state::on_down(const caf::down_msg& x) {
  auto node = nodes.extract(x.source);
  if (node.empty())
    return;
  auto known = subscribers.find(node.mapped());
  if (known == subscribers.end() || known->second.handle != x.source)
    return;
  worker_key start{node.mapped(), known->second.incarnation};
  subscribers.erase(known);
  if (!list->link_lost(start))
    return; // It is not healthy anyway.
  log::warn("{} lost the connection to node {}", name, start.node);
  begin_dialling(start);
}

// -- changes ------------------------------------------------------------------

void information_centre_state::propose(
  proto::NodeCommand x,
  std::function<void(const std::optional<proto::Error>&)> f) {
  proto::Command command;
  *command.mutable_node() = std::move(x);
  self->request(replicator, caf::infinite, std::move(command))
    .then(
      [this, f](const proto::Outcome& outcome) {
        auto& said = outcome.node();
        if (outcome.has_error())
          return f(outcome.error());
        if (said.has_error())
          return f(said.error());
        if (said.has_row())
          take(said.row());
        f(std::nullopt);
      },
      [f](const caf::error& err) { f(unknown_outcome(err)); });
}

void information_centre_state::take(const proto::NodeListRow& x) {
  auto row = from_message(x);
  if (!list->put(row, now()))
    return;
  schedule_flush();
  if (row.state != node_state::forgotten)
    return;
  reached.erase(row.start);
  twins.erase(row.start.node);
  // If it lives, it registers again. Until then it has no list to hear of.
  subscribers.erase(row.start.node);
}

caf::result<proto::Outcome>
information_centre_state::on_command(proto::Command& x) {
  auto promise = self->make_response_promise<proto::Outcome>();
  self->request(replicator, caf::infinite, std::move(x))
    .then(
      [this, promise](proto::Outcome& outcome) mutable {
        if (outcome.regeneration().has_node())
          take(outcome.regeneration().node());
        promise.deliver(std::move(outcome));
      },
      [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

void information_centre_state::note(const std::string& text) {
  proto::Command command;
  command.mutable_note()->set_text(text);
  self->request(replicator, caf::infinite, std::move(command))
    .then([](const proto::Outcome&) {},
          [text](const caf::error&) {
            log::warn("{} could not record this event: {}", name, text);
          });
}

void information_centre_state::schedule_flush() {
  if (std::exchange(flush_scheduled, true))
    return;
  if (auto pause = flush_from - now(); pause.count() > 0)
    self->delayed_send(self, pause, atom::flush::value);
  else // Whatever was committed together with this is told together.
    self->send(self, atom::flush::value);
}

void information_centre_state::declare_down(const worker_key& x,
                                            down_cause why) {
  proto::NodeCommand command;
  command.set_node(x.node);
  command.set_incarnation(x.incarnation);
  command.set_down(static_cast<uint32_t>(why));
  propose(
    std::move(command), [x, why](const std::optional<proto::Error>& failed) {
      if (failed)
        log::warn("{} cannot declare node {} down: {}", name, x.node,
                  failed->message());
      else
        log::warn("{} declares node {} down: {}", name, x.node, describe(why));
    });
}

void information_centre_state::on_flush() {
  flush_scheduled = false;
  // One message for a whole fleet, so that it is not copied for each node.
  std::map<std::string, std::vector<caf::message>> events;
  for (auto& news : list->take_news())
    for_each_part(news.second, 0, [&](proto::NodeChangesPart&& part) {
      events[news.first].push_back(caf::make_message(std::move(part)));
    });
  // Without the pause, thousands of nodes that register would each be told of
  // each other one by one, and no keep-alive would be handled in time.
  flush_from = now() + subscribers.size() * options.event_pause;
  for (auto& [node, x] : subscribers)
    for (auto& event : events[list->fleet_of(node)])
      caf::actor_cast<caf::strong_actor_ptr>(x.handle)->enqueue(
        self->ctrl(), caf::make_message_id(), event, self->context());
}

template <class F>
void information_centre_state::for_each_part(const node_changes& x,
                                             int64_t asked, F f) const {
  for (auto& part : cut(x, options.max_part_bytes)) {
    auto message = to_message(part);
    message.set_asked(asked);
    f(std::move(message));
  }
}

// -- silence ------------------------------------------------------------------

void information_centre_state::on_tick() {
  // Comes first, so that a late tick shows how late this actor is.
  schedule_tick(self, options.limits.tick());
  check_lead();
  forget_gone();
  cluster_id();
  for (auto& x : list->tick(now())) {
    declare_down(x, down_cause::silent);
    begin_dialling(x);
  }
  auto& brake = list->book().brake();
  if (braked == brake.engaged())
    return;
  braked = brake.engaged();
  if (braked)
    log::warn("{}: {}", name, brake.explain());
  else
    log::info("{} uses the normal timeout again to declare silent nodes down",
              name);
  note(braked ? brake.explain()
              : "Silent nodes are declared down after the usual time again.");
}

void information_centre_state::check_lead() {
  if (asked_replicator || now() < next_lead_check)
    return;
  asked_replicator = now();
  // The replicator answers this from memory. There is no deadline, since a
  // missing answer is the very thing to detect.
  proto::Request question;
  question.mutable_managers();
  self->request(replicator, caf::infinite, std::move(question))
    .then(
      [this](const proto::Reply& x) {
        asked_replicator.reset();
        others_vote = x.managers().managers_size() > 1;
        if (!others_vote)
          next_lead_check = now() + options.limits.late();
      },
      [this](const caf::error&) { asked_replicator.reset(); });
}

// -- information_centre -------------------------------------------------------

information_centre_impl::behavior_type information_centre(
  observed_pointer<information_centre_impl, information_centre_state> self,
  information_centre_options options, std::shared_ptr<const tables> store,
  state_replicator_actor replicator) {
  // Shown by debuggers and top; Linux takes at most 15 bytes.
  if (self->state.has_own_thread())
    ::pthread_setname_np(::pthread_self(), "inform_centre");
  auto begun = self->state.init(std::move(options), std::move(store),
                                std::move(replicator));
  if (!begun) {
    log::error("{} cannot read its tables: {}", self->state.name,
               to_string(begun.error()));
    self->quit(caf::make_error(caf::sec::runtime_error));
    return information_centre_impl::behavior_type::make_empty_behavior();
  }
  self->set_down_handler(
    [self](const caf::down_msg& x) { self->state.on_down(x); });
  self->tell = [self] { return inspect_state(self->state); };
  return {
    [self](const proto::KeepAlive& x) { return self->state.on_keep_alive(x); },
    [self](proto::NodeQuery& x) { self->state.on_query(x); },
    [self](const proto::Leave& x) { return self->state.on_leave(x); },
    [self](const proto::Registration& x, const state_monitor_actor& from) {
      return self->state.on_register(x, from);
    },
    [self](const proto::Request& x) { return self->state.on_request(x); },
    [self](proto::Command& x) { return self->state.on_command(x); },
    [self](const node_probe& x) { self->state.on_probe(x); },
    [self](atom::dial, const worker_key& x, uint64_t number) {
      self->state.on_dial(x, number);
    },
    [self](atom::dispatch) { self->state.on_dispatch(); },
    [self](atom::flush) { self->state.on_flush(); },
    [self](atom::tick) { self->state.on_tick(); },
  };
}

} // namespace coppice
