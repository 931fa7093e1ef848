// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/news_desk.hpp"

#include "actors/replies.hpp"
#include "gateway/api/handlers.hpp"
#include "runtime/access/client_rights.hpp"
#include "runtime/json/proto_json.hpp"
#include "runtime/request/request_rules.hpp"
#include "runtime/shown/cluster_words.hpp"
#include "runtime/shown/shown_reply.hpp"
#include "runtime/shown/trigger_words.hpp"

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <bit>
#include <utility>
#include <vector>

namespace coppice {

namespace {

/// Number of points in the small plots of a list.
constexpr uint32_t small_plot = 40;

/// Rounds *x* down by less than 1 %.
uint64_t keep_leading_bits(uint64_t x) {
  auto dropped = std::max(static_cast<int>(std::bit_width(x)) - 8, 0);
  return x >> dropped << dropped;
}

/// Adds `Shown`, and leaves out what changes all the time and nobody reads.
proto::NodesReply calm(proto::NodesReply x) {
  add_shown(x, wall_clock_ms());
  for (auto& node : *x.mutable_nodes()) {
    node.clear_heard_ms();
    node.clear_suspicion();
    if (node.has_disk())
      node.mutable_disk()->set_free_bytes(
        keep_leading_bits(node.disk().free_bytes()));
  }
  return x;
}

} // namespace

// -- handlers -----------------------------------------------------------------

void news_desk_state::on_reader(const news_reader_ptr& x) {
  http::response head{
    200, "text/event-stream", {{"Cache-Control", "no-store"}}, {}};
  head.operation = x->operation;
  head.endless = true;
  x->to->open(std::move(head));
  auto number = ++last_reader;
  readers[number].who = x;
  if (!std::exchange(is_at_work, true))
    self->send(self, caf::tick_atom::value);
  else
    tell(number, readers[number]);
}

void news_desk_state::on_sent(const news_sent& x) {
  auto found = readers.find(x.reader);
  if (found == readers.end())
    return;
  found->second.is_busy = false;
  if (!x.sent)
    readers.erase(found);
}

void news_desk_state::on_tick() {
  if (readers.empty() && open == 0) {
    is_at_work = false;
    board = {};
    looks = 0;
    return;
  }
  self->delayed_send(self, options.pause, caf::tick_atom::value);
  if (open == 0)
    begin_look();
  else
    tell_all(); // The cluster is slow, or does not answer.
}

// -- parts: looking -----------------------------------------------------------

void news_desk_state::begin_look() {
  auto is_long = looks++ % options.seldom == 0;
  all.emplace(wall_clock_ms(), is_long);
  proto::Request request;
  request.mutable_events()->set_after(board.last_event());
  request.mutable_events()->set_limit(api::news_board::most_events);
  ask(request, [this](auto& said) {
    board.add(with_shown(said, wall_clock_ms()).events());
  });
  if (is_long) {
    request.mutable_history()->set_vital("memory");
    request.mutable_history()->set_points(small_plot);
    ask(request, [this](auto& said) {
      if (said.has_history())
        board.put("history", to_json(said.history()));
    });
  }
  ask_on();
}

void news_desk_state::ask_on() {
  for (auto& x : all->questions())
    ask(x, [this, x](auto& said) {
      if (said.has_nodes())
        are_nodes_stale = is_incomplete(said);
      all->take(x, said);
      ask_on();
    });
}

void news_desk_state::ask(const proto::Request& x,
                          std::function<void(const proto::Reply&)> take) {
  ++open;
  auto answered = [this, take = std::move(take)](const proto::Reply& said) {
    take(said);
    if (--open == 0)
      end_look();
  };
  auto request = x;
  request.set_role(options.role);
  request.set_by(options.by);
  self->request(options.cluster, options.patience, std::move(request))
    .then(answered, [answered](const caf::error& why) {
      answered(refusal(to_error(lost_read(why))));
    });
}

void news_desk_state::end_look() {
  // If nobody answers, the board keeps what was known.
  if (!all->look().shards.shards().empty())
    put_look();
  tell_all();
}

void news_desk_state::put_look() {
  auto& found = all->look();
  heard = self->clock().now();
  auto status = all->status();
  if (looks % options.seldom == 1)
    *next.mutable_next() = status.next();
  else
    *status.mutable_next() = next.next();
  for (auto& x : *status.mutable_next())
    x.mutable_shown()->set_state(due_text(x.due_ms(), wall_clock_ms()));
  board.put("status", to_json(status));
  board.put("shards", to_json(found.shards));
  if (!found.nodes.nodes().empty()) {
    board.put(are_nodes_stale ? "staleNodes" : "nodes",
              to_json(calm(found.nodes)));
    if (!are_nodes_stale)
      board.put("staleNodes", "null");
  }
  if (all->refusals().empty()) {
    proto::ServicesReply services;
    for (auto& x : found.services) {
      auto& row = *services.add_services() = without_secrets(x);
      *row.mutable_shown() = show_service(x);
    }
    board.put("services", to_json(services));
    board.put("regenerations", to_json(found.regenerations));
    board.put("counts", to_json(found.counts));
  }
}

// -- parts: telling -----------------------------------------------------------

void news_desk_state::tell_all() {
  for (auto i = readers.begin(); i != readers.end();) {
    auto& who = *i->second.who;
    if (who.to->is_open() && who.may_go_on()) {
      tell(i->first, i->second);
      ++i;
      continue;
    }
    who.to->close();
    i = readers.erase(i);
  }
}

void news_desk_state::tell(uint64_t number, reader& x) {
  if (std::exchange(x.is_busy, true))
    return;
  auto me = caf::actor_cast<news_desk_impl>(self);
  x.who->to->send(board.read(x.seen, age()), [me, number](bool sent) {
    caf::anon_send(me, news_sent{number, sent});
  });
}

std::chrono::milliseconds news_desk_state::age() const {
  if (heard == caf::actor_clock::time_point{})
    return std::chrono::milliseconds{-1};
  return std::chrono::duration_cast<std::chrono::milliseconds>(
    self->clock().now() - heard);
}

// -- news_desk ----------------------------------------------------------------

news_desk_impl::behavior_type
news_desk(observed_pointer<news_desk_impl, news_desk_state> self,
          news_desk_options options) {
  self->state.options = std::move(options);
  return {
    [self](const news_reader_ptr& x) { self->state.on_reader(x); },
    [self](const news_sent& x) { self->state.on_sent(x); },
    [self](caf::tick_atom) { self->state.on_tick(); },
  };
}

} // namespace coppice
