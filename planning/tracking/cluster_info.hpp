// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "runtime/health/node_entry.hpp"
#include "runtime/share/product_limits.hpp"
#include "storage/tables/state_clock.hpp"

#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// What the leader of a shard has heard from the cluster group.
class cluster_info {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Applies changed rows of the node list.
  /// @param time The clock of their deadlines.
  void update(const std::vector<node_entry>& rows,
              std::shared_ptr<const state_clock> time);

  /// Records that the shard has forgotten a node, too.
  void forget(const std::string& node) {
    fleet_nodes_.erase(node);
  }

  /// Returns the row of a node, without its card; null if it is not listed.
  const node_entry* find(const std::string& node) const;

  /// Returns whether the node list has arrived.
  bool has_list() const {
    return !rows_.empty();
  }

  size_t count_workers() const {
    return workers_.size();
  }

  bool is_drained(const std::string& node) const;

  bool is_in_fleet(const std::string& node) const {
    return fleet_nodes_.contains(node);
  }

  /// Returns whether nobody expects a node or scheduling client to come back.
  bool is_gone(const std::string& node) const;

  /// Returns the state time of the cluster group; 0 if it is unknown.
  int64_t time_at(time_point now) const {
    return time_ ? time_->at(now) : 0;
  }

  /// Adds what a node must do if it is being drained.
  void add_drain_orders(const std::string& node, time_point now,
                        proto::ReportAck& out) const;

  uint32_t shards = 1;

  limits_by_product caps;

private:
  std::map<std::string, node_entry> rows_;

  std::set<std::string> workers_;

  /// Outlasts the rows, because attempts may be given up after their node.
  std::set<std::string> fleet_nodes_;

  std::shared_ptr<const state_clock> time_;
};

} // namespace coppice
