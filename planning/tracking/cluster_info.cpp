// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/cluster_info.hpp"

#include "runtime/health/node_card.hpp"
#include "runtime/health/node_rules.hpp"
#include "runtime/lease/lease_rules.hpp"
#include "runtime/text/duration.hpp"

namespace coppice {

void cluster_info::update(const std::vector<node_entry>& rows,
                          std::shared_ptr<const state_clock> time) {
  time_ = std::move(time);
  for (auto& row : rows) {
    auto card = decode_card(row.card);
    if (!card.fleet().empty())
      fleet_nodes_.insert(row.start.node);
    if (card.worker() && row.state != node_state::forgotten)
      workers_.insert(row.start.node);
    else
      workers_.erase(row.start.node);
    if (row.state == node_state::forgotten)
      rows_.erase(row.start.node);
    else
      (rows_[row.start.node] = row).card = std::string{};
  }
}

const node_entry* cluster_info::find(const std::string& node) const {
  auto i = rows_.find(node);
  return i == rows_.end() ? nullptr : &i->second;
}

bool cluster_info::is_drained(const std::string& node) const {
  auto* row = find(node);
  return row && row->hold.has_value();
}

bool cluster_info::is_gone(const std::string& node) const {
  return client_of(node) ? is_private_client(node) : has_list() && !find(node);
}

void cluster_info::add_drain_orders(const std::string& node, time_point now,
                                    proto::ReportAck& out) const {
  auto* row = find(node);
  if (!row || !task_hold(*row))
    return;
  auto now_ms = time_at(now);
  out.set_drain(drain_order(task_hold(*row), now_ms));
  auto& hold = row->hold;
  out.set_drain_commands(drain_order(hold, now_ms));
  if (hold)
    out.set_drain_left_ms(hold->deadline_ms == 0 ? max_stated_duration.count()
                                                 : hold->deadline_ms - now_ms);
}

} // namespace coppice
