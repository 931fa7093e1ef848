// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/triggers/trigger_host.hpp"

#include "actors/ticks.hpp"
#include "runtime/os/log.hpp"
#include "runtime/os/wall_clock.hpp"
#include "runtime/refusal.hpp"

#include <utility>
#include <vector>

namespace coppice {

namespace {

/// An actor of the node's own cluster may fail while it has a request.
constexpr auto own_cluster_timeout = std::chrono::seconds{30};

} // namespace

void trigger_host_state::init(trigger_host_options xs) {
  options = std::move(xs);
  alone_from = self->clock().now() + options.patience;
  if (options.has_begun)
    own = options.begin();
  self->send(self, atom::review::value);
  schedule_tick(self, options.tick);
}

// -- handlers -----------------------------------------------------------------

void trigger_host_state::on_nodes(const node_news& x) {
  for (auto& row : *x.rows)
    if (row.state == node_state::forgotten)
      nodes.erase(row.start.node);
    else
      nodes[row.start.node] = row;
  count_workers();
}

void trigger_host_state::count_workers() {
  next_count = self->clock().now() + std::chrono::minutes{1};
  std::vector<node_entry> all;
  for (auto& [node, row] : nodes)
    all.push_back(row);
  options.board->set_workers(workers_in(all, wall_clock_ms()));
}

void trigger_host_state::follow() {
  if (own && !has_seen)
    return mirror({});
  if (!options.is_registered())
    return self->delayed_send(self, registration_pause, atom::review::value);
  proto::Request request;
  auto& what = *request.mutable_follow();
  what.set_node(options.node);
  what.set_known(known);
  what.set_after(after);
  what.set_seen_event(seen_event);
  what.set_wait_ms(options.wait.count());
  // No deadline: CLUSTER_LINK always answers.
  self->request(options.cluster, caf::infinite, std::move(request))
    .then([this](const proto::Reply& x) { on_news(x); },
          [this](const caf::error&) { again(); });
}

void trigger_host_state::on_news(const proto::Reply& x) {
  if (!x.has_follow())
    return again();
  if (x.follow().version() == 0)
    return self->send(self, atom::review::value);
  options.board->set_format(x.follow().format());
  // Events count from here, even if the own cluster is not ready for this
  // reply.
  if (seen_event == 0)
    seen_event = x.follow().last_event();
  if (!own)
    own = options.begin();
  if (own)
    mirror(x.follow());
  else
    self->delayed_send(self, options.repair, atom::review::value);
}

void trigger_host_state::mirror(const proto::FollowReply& x) {
  proto::Request request;
  *request.mutable_mirror() = x;
  self->request(own, own_cluster_timeout, std::move(request))
    .then(
      [this, x](const proto::Reply& reply) {
        auto& why = reply.error();
        auto is_restarting = code_of(why) == ec::not_leader
                             || code_of(why) == ec::deadline_exceeded;
        if (std::exchange(refused, why.message()) != why.message()
            && reply.has_error() && !is_restarting)
          log::error("{} cannot store the triggers of the cluster: {}", name,
                     refused);
        if (!reply.has_mirror())
          return again();
        if (!std::exchange(has_seen, true)) {
          if (auto followed = reply.mirror().followed_event(); followed != 0)
            seen_event = followed;
          if (x.version() == 0)
            return follow();
        }
        seen_event = x.last_event();
        if (x.whole() && x.after().empty())
          listed = x.version();
        after = x.next();
        if (after.empty()) {
          known = x.whole() ? listed : x.version();
          options.board->set_ready();
        }
        follow();
      },
      [this](const caf::error&) { again(); });
}

void trigger_host_state::on_tick() {
  schedule_tick(self, options.tick);
  if (self->clock().now() >= next_count)
    count_workers();
  if (self->clock().now() >= alone_from)
    options.board->set_ready();
  if (!own || std::exchange(reports, true))
    return;
  proto::Request request;
  request.mutable_mirror();
  self->request(own, own_cluster_timeout, std::move(request))
    .then([this](const proto::Reply& x) { report(x.mirror()); },
          [this](const caf::error&) { reports = false; });
}

void trigger_host_state::report(const proto::MirrorReply& x) {
  if (x.firings().empty() && x.waits().empty()) {
    reports = false;
    return;
  }
  proto::Request request;
  request.mutable_follow()->set_node(options.node);
  *request.mutable_follow()->mutable_firings() = x.firings();
  *request.mutable_follow()->mutable_waits() = x.waits();
  auto failed = [this](const caf::error&) { reports = false; };
  self->request(options.cluster, caf::infinite, std::move(request))
    .then(
      [this, failed](const proto::Reply& said) {
        if (said.follow().reported().empty()) {
          reports = false;
          return;
        }
        proto::Request done;
        *done.mutable_mirror()->mutable_reported() = said.follow().reported();
        self->request(own, own_cluster_timeout, std::move(done))
          .then([this](const proto::Reply& rest) { report(rest.mirror()); },
                failed);
      },
      failed);
}

// -- trigger_host -------------------------------------------------------------

trigger_host_impl::behavior_type
trigger_host(observed_pointer<trigger_host_impl, trigger_host_state> self,
             trigger_host_options options) {
  self->state.init(std::move(options));
  return {
    [self](const node_news& x) { self->state.on_nodes(x); },
    [self](atom::tick) { self->state.on_tick(); },
    [self](atom::review) { self->state.follow(); },
  };
}

} // namespace coppice
