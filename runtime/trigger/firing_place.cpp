// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/firing_place.hpp"

#include "runtime/health/node_card.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

namespace coppice {

namespace {

constexpr std::string_view any_node = "any-node";

constexpr std::string_view every_node = "every-node";

constexpr std::string_view service_mark = "resource:";

constexpr size_t max_service_bytes = 64;

std::vector<label_rule> rules_of(const proto::Trigger& x) {
  std::vector<label_rule> out;
  for (auto* labels : {&x.schedule().labels(), &x.task().labels()})
    for (auto& text : *labels)
      if (auto rule = parse_label_rule(text))
        out.push_back(std::move(rule.value()));
  return out;
}

size_t share_of(proto::NodeShare x, size_t all) {
  switch (x) {
    case proto::NODES_ANY:
      return 1;
    case proto::NODES_QUORUM:
      return all / 2 + 1;
    default:
      return all;
  }
}

} // namespace

std::vector<known_worker> workers_in(const std::vector<node_entry>& xs,
                                     int64_t now_ms) {
  std::vector<known_worker> out;
  for (auto& row : xs) {
    auto card = decode_card(row.card);
    if (card.worker() && row.state != node_state::left
        && !is_written_off(row, card, now_ms))
      out.push_back({row.start.node,
                     {card.labels().begin(), card.labels().end()},
                     row.state == node_state::healthy});
  }
  return out;
}

bool is_for_nodes(const proto::Trigger& x) {
  auto& where = x.schedule().where();
  return !where.empty() && where != any_node;
}

std::string service_of(const proto::Trigger& x) {
  auto& where = x.schedule().where();
  return where.starts_with(service_mark) ? where.substr(service_mark.size())
                                         : "";
}

bool starts_at(const firing_place& here, const proto::Trigger& x) {
  if (here.node.empty() || !is_for_nodes(x))
    return here.node.empty() && !is_for_nodes(x);
  auto service = service_of(x);
  return labels_match(rules_of(x), here.labels)
         && (service.empty() || here.services.contains(service));
}

std::vector<known_worker> workers_for(const proto::Trigger& x,
                                      const std::vector<known_worker>& all) {
  auto rules = rules_of(x);
  auto out = all;
  std::erase_if(out, [&](auto& y) { return !labels_match(rules, y.labels); });
  return out;
}

bool has_needed(const proto::Trigger& x, const std::vector<known_worker>& all) {
  auto needs = x.schedule().needs();
  if (needs == proto::NODES_UNSPECIFIED)
    return true;
  auto own = workers_for(x, all);
  auto healthy
    = std::count_if(own.begin(), own.end(), [](auto& y) { return y.healthy; });
  return static_cast<size_t>(healthy)
         >= std::max<size_t>(share_of(needs, own.size()), 1);
}

joint_end judge(const proto::Trigger& x, size_t succeeded, size_t failed,
                size_t all) {
  // If a single node starts it, that one decides.
  if (!service_of(x).empty())
    all = 1;
  auto wanted = std::max<size_t>(share_of(x.schedule().complete(), all), 1);
  if (succeeded >= wanted)
    return joint_end::succeeded;
  return failed + wanted > all ? joint_end::failed : joint_end::open;
}

result<> check_place(const proto::Trigger& x) {
  auto refuse
    = [](const std::string& what) { return error{ec::invalid_argument, what}; };
  auto& rules = x.schedule();
  auto& where = rules.where();
  if (!where.empty() && where != any_node && where != every_node
      && !is_name(service_of(x), max_service_bytes))
    return refuse(
      "where: " + in_quotes(where)
      + " is not valid; use any-node, every-node or resource:SERVICE");
  if (rules.labels_size() > 0 && !is_for_nodes(x))
    return refuse("label: needs where = \"every-node\"; otherwise set labels "
                  "for the jobs of the flow");
  for (auto& text : rules.labels())
    if (auto rule = parse_label_rule(text); !rule)
      return refuse("label: " + rule.error().message);
  if (rules.complete() != proto::NODES_UNSPECIFIED && where != every_node)
    return refuse("complete: is for where = \"every-node\" only");
  return ok();
}

} // namespace coppice
