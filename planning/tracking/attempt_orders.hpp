// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"
#include "runtime/lease/lease_book.hpp"

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// The orders that a leader repeats until they have taken effect: changed time
/// limits, and restarts for `change --now`.
class attempt_orders {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// What has become of the new limits of some attempts.
  struct delivery {
    std::set<std::string> unconfirmed_nodes;
    /// An attempt was already being stopped.
    bool is_too_late = false;
  };

  static constexpr std::chrono::seconds limit_interval{1};

  /// Longer than a worker waits for a first checkpoint, because each order
  /// begins that wait anew.
  static constexpr std::chrono::seconds restart_interval{5};

  /// Sends a limit until it is confirmed.
  void add_limit(const proto::TimeLimit& x);

  void confirm(const proto::TimeLimit& x);

  delivery delivery_of(const lease_book& book,
                       const std::vector<attempt_key>& keys) const;

  /// Asks an attempt to save and stop, until it has ended. A worker forgets
  /// that order if a save fails or the node restarts.
  void add_restart(const attempt_key& key) {
    restarts_[key] = {};
  }

  bool is_restarting(const attempt_key& key) const {
    return restarts_.contains(key);
  }

  /// Returns the limits and restarts that are due, and forgets the attempts
  /// that have left *book*.
  std::map<worker_key, proto::StopAttempts> take_due(const lease_book& book,
                                                     time_point now);

  /// Describes for users the orders that an attempt has yet to follow.
  std::vector<std::string> explain(const lease_book& book,
                                   const attempt_key& key) const;

private:
  struct sent_limit {
    proto::TimeLimit limit;
    time_point due_at{};
  };

  /// The limits that are unconfirmed, or came too late.
  std::map<attempt_key, sent_limit> limits_;

  /// When each restart is ordered next.
  std::map<attempt_key, time_point> restarts_;
};

} // namespace coppice
