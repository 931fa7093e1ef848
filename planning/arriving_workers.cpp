// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/arriving_workers.hpp"

#include "runtime/health/node_card.hpp"
#include "storage/rows/task_tables.hpp"

namespace coppice {

void arriving_workers::await_listing(const std::string& node,
                                     std::chrono::milliseconds now) {
  nodes_[node] = {std::nullopt, now + patience};
}

void arriving_workers::update(const std::vector<node_entry>& rows,
                              std::chrono::milliseconds now) {
  for (auto& x : rows) {
    auto known = nodes_.find(x.start.node);
    auto is_healthy = x.state == node_state::healthy;
    if (known != nodes_.end() && (is_healthy || known->second.incarnation))
      nodes_.erase(known);
    if (!is_healthy)
      continue;
    if (auto card = decode_card(x.card); card.worker() && card.has_user_code())
      nodes_[x.start.node] = {x.start.incarnation, now + patience};
  }
}

std::optional<std::string>
arriving_workers::awaited(const table_view& view,
                          std::chrono::milliseconds now) {
  for (auto i = nodes_.begin(); i != nodes_.end(); i = nodes_.erase(i)) {
    auto& [node, x] = *i;
    auto known = find_node(view, node);
    auto has_arrived
      = known && x.incarnation && known->incarnation >= *x.incarnation;
    if (!has_arrived && now < x.deadline)
      return node;
  }
  return std::nullopt;
}

} // namespace coppice
