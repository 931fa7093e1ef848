// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the INFORMATION_CENTRE that forwards requests to single nodes.

#include "actors/health/information_centre.hpp"
#include "actors/replies.hpp"
#include "runtime/text/spelling.hpp"

#include <caf/actor_cast.hpp>

#include <utility>

namespace coppice {

namespace {

/// Nodes answer sooner, whatever their parts do.
constexpr auto node_timeout = std::chrono::seconds{5};

} // namespace

caf::result<proto::Reply>
information_centre_state::ask_node(const std::string& node,
                                   const proto::Request& x) {
  auto known = subscribers.find(node);
  if (known == subscribers.end()) {
    auto* row = list->table().find(node);
    // Clients try again after this refusal.
    if (row && row->state == node_state::healthy
        && now() < leads_since + options.reconnect_time)
      return refusal(ec::not_leader,
                     "node " + in_quotes(node)
                       + " has not connected to the new leader yet");
    auto why = row ? "node " + in_quotes(node)
                       + " is not connected; 'coppice nodes' shows since when"
                   : "there is no node " + in_quotes(node)
                       + "; 'coppice nodes' lists them";
    return refusal(ec::not_found, std::move(why));
  }
  auto promise = self->make_response_promise<proto::Reply>();
  self
    ->request(caf::actor_cast<api_actor>(known->second.handle), node_timeout, x)
    .then(
      [promise](proto::Reply& reply) mutable {
        promise.deliver(std::move(reply));
      },
      [promise, node](const caf::error&) mutable {
        promise.deliver(refusal(ec::deadline_exceeded, "node " + in_quotes(node)
                                                         + " does not answer"));
      });
  return promise;
}

} // namespace coppice
