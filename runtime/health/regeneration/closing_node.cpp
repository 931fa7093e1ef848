// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/regeneration/closing_node.hpp"

namespace coppice {

bool closing_node::follow(const std::optional<node_regeneration>& x) {
  if (order == x)
    return false;
  // It may lead groups again that it handed over for an earlier regeneration.
  if (!order || !x || order->number != x->number)
    leads.reset();
  order = x;
  services.reset();
  return true;
}

bool closing_node::takes_services_along() const {
  if (!is_closing() || order->phase < proto::DRAIN)
    return false;
  // Services that have stopped are not in `services`, but still run nowhere.
  if (order->phase > proto::DRAIN && is_closed)
    return true;
  return services == proto::VitalsReply::STOP
         && (order->phase > proto::DRAIN
             || (taken_slots == 0 && !has_slow_requests));
}

std::string closing_node::waits_for() const {
  if (!is_closing())
    return {};
  if (!why_no_address.empty())
    return "an address (" + why_no_address + ')';
  if (lacks_processes)
    return "room below its limit of processes";
  if (has_failing_disk)
    return "its disk to work";
  if (!leads)
    return "its groups";
  if (*leads > 0)
    return "another manager to lead " + std::to_string(*leads) + " groups";
  // Whatever still runs stops with the node: the time to drain has ended.
  if (order->phase != proto::DRAIN)
    return {};
  if (taken_slots > 0)
    return "tasks in " + std::to_string(taken_slots) + " slots";
  if (has_slow_requests)
    return "slow requests at its gateway";
  // The gateway stays open until it is known which services stop here.
  if (is_gateway && (!services || services == proto::VitalsReply::MOVE))
    return "its gateway's turn to close";
  return has_clients ? "the clients of its gateway" : "";
}

} // namespace coppice
