// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/regeneration/regeneration_targets.hpp"

#include "runtime/service/instance_name.hpp"
#include "runtime/service/service_rules.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

namespace coppice {

namespace {

constexpr std::string_view node_prefix = "node:";
constexpr std::string_view service_prefix = "service:";

/// Parts of a target name.
struct target_name {
  std::string_view name;
  std::optional<uint32_t> instance;
  bool may_be_node = true;
  bool may_be_service = true;
};

target_name parse_target(std::string_view x) {
  target_name out;
  if (x.starts_with(node_prefix)) {
    out.may_be_service = false;
    x.remove_prefix(node_prefix.size());
  } else if (x.starts_with(service_prefix)) {
    out.may_be_node = false;
    x.remove_prefix(service_prefix.size());
  }
  out.name = x;
  auto y = parse_instance_name(x);
  if (out.may_be_service && y && y.value().instance) {
    out.name = y.value().service;
    out.instance = y.value().instance;
    out.may_be_node = false;
  }
  return out;
}

} // namespace

const node_entry* find_node(const std::vector<node_entry>& nodes,
                            std::string_view name) {
  for (auto& x : nodes)
    if (x.start.node == name && x.state != node_state::forgotten)
      return &x;
  return nullptr;
}

const proto::ServiceRow*
find_service(const std::vector<proto::ServiceRow>& services,
             std::string_view name) {
  for (auto& x : services)
    if (x.spec().name() == name)
      return &x;
  return nullptr;
}

result<std::vector<proto::RegenerationRow>>
find_targets(const std::string& target, const std::vector<node_entry>& nodes,
             const std::vector<proto::ServiceRow>& services) {
  auto x = parse_target(target);
  auto* node = x.may_be_node ? find_node(nodes, x.name) : nullptr;
  auto* service = x.may_be_service ? find_service(services, x.name) : nullptr;
  if (node && service)
    return error{ec::invalid_argument, "there are a node and a service named "
                                         + target + "; write node:" + target
                                         + " or service:" + target};
  std::vector<proto::RegenerationRow> out;
  if (node) {
    out.emplace_back().set_node(node->start.node);
    return out;
  }
  if (!service)
    return error{ec::not_found, "there is no node and no service "
                                  + in_quotes(target)
                                  + "; 'coppice nodes' and 'coppice service "
                                    "list' list them"};
  for (auto& place : service->places()) {
    if (place.node().empty() || is_over(place)
        || (x.instance && *x.instance != place.instance()))
      continue;
    // Of an instance and its successor, the newer one that stays is meant.
    auto same = std::ranges::find(out, place.instance(),
                                  &proto::RegenerationRow::instance);
    if (same != out.end() && !is_staying(place))
      continue;
    auto& row = same == out.end() ? out.emplace_back() : *same;
    row.set_epoch(place.epoch());
    row.set_node(place.node());
    row.set_service(service->spec().name());
    row.set_instance(place.instance());
  }
  if (out.empty())
    return error{ec::not_found,
                 "no such instance of service " + service->spec().name()
                   + " runs on a node now; 'coppice service show' shows why"};
  return out;
}

} // namespace coppice
