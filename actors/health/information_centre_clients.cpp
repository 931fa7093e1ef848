// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the INFORMATION_CENTRE that answers clients.

#include "actors/health/information_centre.hpp"
#include "actors/replies.hpp"
#include "runtime/health/node_card.hpp"
#include "runtime/health/node_message.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace coppice {

namespace {

/// 10 years.
constexpr int64_t max_drain_ms = int64_t{3'653} * 24 * 60 * 60 * 1'000;

} // namespace

caf::result<proto::Reply>
information_centre_state::on_request(const proto::Request& x) {
  proto::NodeCommand command;
  proto::Reply done;
  switch (x.kind_case()) {
    case proto::Request::kNodes:
      return list_nodes(x.nodes());
    case proto::Request::kTree:
      return ask_node(x.tree().node(), x);
    case proto::Request::kPart:
      return ask_node(x.part().node(), x);
    case proto::Request::kAttachService:
      return ask_node(x.attach_service().node(), x);
    case proto::Request::kServiceLog:
      return ask_node(x.service_log().node(), x);
    case proto::Request::kNodeTasks:
      return ask_node(x.node_tasks().node(), x);
    case proto::Request::kEnvironments:
      return ask_node(x.environments().node(), x);
    case proto::Request::kRemoveEnvironment:
      return ask_node(x.remove_environment().node(), x);
    case proto::Request::kStopNode:
      return ask_node(x.stop_node().node(), x);
    case proto::Request::kDrain: {
      command.set_node(x.drain().node());
      auto rest = std::clamp<int64_t>(x.drain().deadline_ms(), 0, max_drain_ms);
      command.set_drained_until_ms(rest == 0 ? 0 : state_now() + rest);
      done.mutable_drain();
      break;
    }
    case proto::Request::kRelease: {
      command.set_node(x.release().node());
      command.set_released(true);
      auto* row = list->table().find(command.node());
      done.mutable_release()->set_drained(row && row->hold);
      break;
    }
    case proto::Request::kForgetNode:
      command.set_node(x.forget_node().node());
      command.set_forgotten(true);
      done.mutable_forget_node();
      break;
    default:
      return refusal(ec::protocol_violation,
                     "the information centre does not know this request");
  }
  auto* row = list->table().find(command.node());
  if (client_of(command.node()))
    return refusal(ec::not_found,
                   in_quotes(command.node())
                     + " is not a node, but a client that leases tasks over "
                       "HTTP; stop it where it runs");
  if (!row || row->state == node_state::forgotten)
    return refusal(ec::not_found, "there is no node "
                                    + in_quotes(command.node())
                                    + "; 'coppice nodes' lists them");
  if (command.forgotten() && row->state == node_state::healthy)
    return refusal(
      ec::conflict,
      "node " + command.node()
        + " is healthy; stop it first, or it would rejoin the cluster");
  return change(std::move(command), std::move(done));
}

caf::result<proto::Reply> information_centre_state::change(proto::NodeCommand x,
                                                           proto::Reply done) {
  auto promise = self->make_response_promise<proto::Reply>();
  propose(std::move(x),
          [promise, done](const std::optional<proto::Error>& failed) mutable {
            if (failed) {
              done.Clear();
              *done.mutable_error() = *failed;
            }
            promise.deliver(std::move(done));
          });
  return promise;
}

proto::Reply
information_centre_state::list_nodes(const proto::NodesRequest& what) const {
  proto::Reply reply;
  auto& out = *reply.mutable_nodes();
  auto shift_ms = wall_clock_ms() - state_now();
  std::set<std::string> lagging;
  for (auto& [node, x] : subscribers)
    lagging.insert(x.lagging.begin(), x.lagging.end());
  for (auto& row : list->table().rows()) {
    if (what.part() == proto::NodesRequest::MANAGERS
        && (!list->fleet_of(row.start.node).empty()
            || !decode_card(row.card).manager()))
      continue;
    auto& node = *out.add_nodes();
    describe(row, shift_ms, node);
    node.set_lags(lagging.contains(row.start.node));
    if (auto known = list->book(row.start.node).find(row.start.node, now())) {
      node.set_suspicion(known->level);
      node.set_suspected(known->suspected);
      node.set_heard_ms(
        wall_clock_ms()
        - std::chrono::duration_cast<std::chrono::milliseconds>(known->length)
            .count());
    }
    for (auto& note : list->explain(row.start.node, now()))
      node.add_notes(std::move(note));
    auto i = subscribers.find(row.start.node);
    node.set_is_unreported(
      row.state == node_state::healthy
      && (i == subscribers.end() || !i->second.has_reported));
    if (i == subscribers.end())
      continue;
    for (auto& trouble : i->second.troubles)
      out.add_notes("Node " + row.start.node + ": " + trouble
                    + (trouble.ends_with('?') ? "" : "."));
    if (row.state == node_state::healthy && i->second.disk.size_bytes() > 0)
      *node.mutable_disk() = i->second.disk;
    if (row.state == node_state::healthy && i->second.resources)
      *node.mutable_resources() = *i->second.resources;
  }
  add_strangers(out);
  for (auto& [node, at] : twins)
    if (now() - at < std::chrono::seconds{10})
      out.add_notes("A second node with the id " + node
                    + " is refused; give it a unique node.id, or let cloned "
                      "machines join a fleet.");
  if (auto why = list->book().brake().explain(); !why.empty())
    out.add_notes(std::move(why));
  return reply;
}

} // namespace coppice
