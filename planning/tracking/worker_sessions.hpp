// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "runtime/lease/hello_order.hpp"
#include "runtime/lease/judgement.hpp"

#include <chrono>
#include <map>
#include <string>

namespace coppice {

/// A node that has said hello to this leader.
struct worker_session {
  uint64_t incarnation = 0;
  /// When the node was last heard from, Unix time in milliseconds.
  int64_t heard_ms = 0;
  bool is_connected = true;
  /// See `Report`.
  uint32_t unsent_logs = 0;
};

/// The workers of one shard, as its current leader knows them.
class worker_sessions {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// @param inherited_ms Date of the last log entry before this leader.
  explicit worker_sessions(time_point leads_since = {},
                           int64_t inherited_ms = 0)
    : leads_since_(leads_since),
      inherited_ms_(inherited_ms) {}

  // -- connections ------------------------------------------------------------

  /// See `hello_order`.
  bool admit(const proto::Hello& x, uint64_t sender) {
    return hellos_.admit({x.node(), x.incarnation()}, sender, x.connection());
  }

  bool is_latest(const proto::Hello& x, uint64_t sender) const {
    return hellos_.is_latest({x.node(), x.incarnation()}, sender,
                             x.connection());
  }

  /// Begins a session once the node is registered.
  void open(const proto::Hello& x, int64_t wall_ms);

  /// Records a report.
  /// @returns Null if the worker must say hello first.
  const worker_session* heard(const worker_key& who, int64_t wall_ms);

  /// @pre The node has a session.
  void set_unsent_logs(const std::string& node, uint32_t count) {
    sessions_.at(node).unsent_logs = count;
  }

  /// @pre The node has a session.
  worker_key disconnect(const std::string& node);

  /// Ends a session, so that the node must register again.
  /// @param is_gone Also forgets its hellos.
  void close(const std::string& node, bool is_gone);

  const worker_session* find(const worker_key& who) const;

  bool is_connected(const worker_key& who) const;

  /// Does the same for any incarnation.
  bool is_node_connected(const std::string& node) const {
    return contains(node) && sessions_.at(node).is_connected;
  }

  bool contains(const std::string& node) const {
    return sessions_.contains(node);
  }

  size_t size() const {
    return sessions_.size();
  }

  /// Returns whether a node may still be looking for this leader.
  bool is_expected(const std::string& node, time_point now) const;

  /// Returns when a worker was last known to live, Unix time in milliseconds.
  int64_t last_sign_of(const worker_key& who) const;

private:
  time_point leads_since_;
  int64_t inherited_ms_;
  std::map<std::string, worker_session> sessions_;
  hello_order hellos_;
};

} // namespace coppice
