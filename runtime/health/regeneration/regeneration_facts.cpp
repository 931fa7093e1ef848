// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/regeneration/regeneration_facts.hpp"

#include "runtime/health/node_card.hpp"
#include "runtime/health/node_rules.hpp"
#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/health/regeneration/regeneration_targets.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/service/service_settings.hpp"
#include "runtime/spec/label_rules.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// Returns the place that is regenerated, and once that has ended the newest of
/// its instance.
const proto::ServicePlace* find_place(const proto::ServiceRow& service,
                                      const proto::RegenerationRow& row) {
  const proto::ServicePlace* found = nullptr;
  for (auto& x : service.places()) {
    if (x.instance() != row.instance())
      continue;
    if (x.epoch() == row.epoch() && !is_over(x))
      return &x;
    found = &x;
  }
  return found;
}

bool has_successor(const proto::ServiceRow& service,
                   const proto::ServicePlace& place) {
  return std::ranges::any_of(service.places(), [&](auto& x) {
    return x.instance() == place.instance() && x.epoch() > place.epoch()
           && is_staying(x);
  });
}

/// Returns whether a node could run a service, by its role and labels.
bool could_have(const proto::NodeCard& card, const proto::ServiceRow& row) {
  auto rules = label_rules_of(row.spec());
  return card.worker() && !row.removed() && !row.stopped()
         && accepts_fleet(row.spec(), card.fleet())
         && has_code_for(row.spec(), card.service_classes())
         && labels_match(rules, {card.labels().begin(), card.labels().end()});
}

/// Returns the cards of all other nodes that accept services.
std::vector<proto::NodeCard> cards_beside(const std::string& node,
                                          const std::vector<node_entry>& all) {
  std::vector<proto::NodeCard> out;
  for (auto& x : all)
    if (x.start.node != node && x.state == node_state::healthy
        && !keeps_services_away(x))
      out.push_back(decode_card(x.card));
  return out;
}

void look_at_service(regeneration_facts& out, const proto::RegenerationRow& row,
                     const regeneration_view& all) {
  auto* service = find_service(all.services, row.service());
  out.removed = !service || service->removed() || service->stopped()
                || row.instance() >= instances_of(service->spec());
  if (!service)
    return;
  out.place = find_place(*service, row);
  out.overlaps = out.place && has_successor(*service, *out.place);
  out.last_failure = service->last_failure();
  out.stop_timeout
    = std::chrono::milliseconds{service->spec().stop_timeout_ms()};
}

/// Finds the native services that the node has handed over, and that no other
/// node has loaded. Its process may be the last one that can.
void check_handovers(regeneration_facts& out, const proto::RegenerationRow& row,
                     const std::vector<proto::ServiceRow>& services,
                     const std::vector<proto::NodeCard>& others) {
  constexpr ptrdiff_t max_tried_nodes = 3;
  auto is_loaded = [](auto& x) {
    return x.status() == proto::SERVICE_READY
           || x.status() == proto::SERVICE_UNHEALTHY
           || x.status() == proto::SERVICE_LEAVING;
  };
  for (auto& handed : row.handed_over()) {
    auto* service = find_service(services, handed.name());
    if (service == nullptr || service->removed() || service->stopped()
        || std::ranges::any_of(service->places(), is_loaded))
      continue;
    out.unloaded = handed.name();
    auto able = std::ranges::count_if(
      others, [&](auto& x) { return could_have(x, *service); });
    auto tries
      = static_cast<uint64_t>(std::clamp<ptrdiff_t>(able, 1, max_tried_nodes));
    if (service->failures() >= handed.failures() + tries)
      out.unloadable = handed.name() + ": " + service->last_failure();
  }
}

void look_at_node(regeneration_facts& out, const proto::RegenerationRow& row,
                  const regeneration_view& all) {
  auto card = out.node ? decode_card(out.node->card) : proto::NodeCard{};
  out.quorum_without_it
    = !card.manager()
      || count_managers(all.managers, all.nodes, row.node()).has_quorum();
  auto others = cards_beside(row.node(), all.nodes);
  check_handovers(out, row, all.services, others);
  for (auto& service : all.services) {
    uint32_t placed = 0;
    auto is_movable = false;
    auto serves_here = false;
    for (auto& place : service.places()) {
      auto waits_elsewhere = place.has_data() && place.last_node() != row.node()
                             && !is_scaled_away(service, place);
      placed += !place.node().empty() || waits_elsewhere ? 1 : 0;
      if (place.node() != row.node() || is_over(place))
        continue;
      out.services_begin = out.services_begin
                           || (place.status() != proto::SERVICE_READY
                               && place.status() != proto::SERVICE_UNHEALTHY
                               && !place.is_stopping());
      // A native instance that hangs ends only with its node.
      if (outlives_restart(service, place)
          || (service.spec().form() == proto::NATIVE_SERVICE
              && place.is_stopping()))
        continue;
      is_movable = is_movable || !place.has_data();
      serves_here = serves_here || place.status() == proto::SERVICE_READY;
      ++out.services_here;
      out.overlaps = out.overlaps || has_successor(service, place);
    }
    out.services_begin
      = out.services_begin
        || (placed < instances_of(service.spec()) && could_have(card, service));
    auto can_move = is_movable && std::ranges::any_of(others, [&](auto& x) {
                      return could_have(x, service);
                    });
    out.others_serve = out.others_serve || can_move;
    if (can_move && serves_here && service.spec().overlap()
        && service.failures() > 0)
      out.stranded = service.spec().name() + ": " + service.last_failure();
  }
}

} // namespace

manager_count count_managers(const std::vector<known_manager>& managers,
                             const std::vector<node_entry>& nodes,
                             std::string_view node) {
  manager_count out{managers.size(), 0};
  for (auto& manager : managers) {
    auto* x = manager.name == node ? nullptr : find_node(nodes, manager.name);
    if (x && x->state == node_state::healthy && !x->regeneration
        && manager.votes)
      ++out.others_well;
  }
  return out;
}

regeneration_facts facts_of(const proto::RegenerationRow& row,
                            const regeneration_view& all) {
  regeneration_facts out;
  out.time = all.clock.look(row.number());
  out.node = find_node(all.nodes, row.node());
  if (is_of_service(row))
    look_at_service(out, row, all);
  else
    look_at_node(out, row, all);
  // The service may have moved to another node.
  auto& where
    = out.place && !out.place->node().empty() ? out.place->node() : row.node();
  if (auto x = all.said.find(where); x != all.said.end())
    out.said = &x->second;
  return out;
}

void add_handed_services(proto::RegenerationRow& row,
                         const std::vector<proto::ServiceRow>& services) {
  for (auto& service : services)
    for (auto& place : service.places())
      if (service.spec().form() == proto::NATIVE_SERVICE
          && place.node() == row.node()
          && place.status() == proto::SERVICE_READY) {
        auto& x = *row.add_handed_over();
        x.set_name(service.spec().name());
        x.set_failures(service.failures());
      }
}

} // namespace coppice
