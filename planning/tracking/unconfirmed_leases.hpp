// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/lease/lease_book.hpp"

#include <chrono>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// Finds the leases whose assignment was lost: their worker keeps reporting,
/// but never mentions them.
class unconfirmed_leases {
public:
  using time_point = std::chrono::steady_clock::time_point;

  void add(const attempt_key& key, time_point now) {
    queue_.emplace_back(now, key);
  }

  /// Records what a hello lists as held, because no report may follow it.
  void confirm(const std::set<attempt_key>& held) {
    std::erase_if(queue_, [&](auto& x) { return held.contains(x.second); });
  }

  /// Records that a node cannot mention new attempts, because too many of its
  /// reports are not acknowledged yet.
  void note_backlog(const std::string& node, time_point now) {
    backlogs_[node] = now;
  }

  /// Returns the leases that have been unconfirmed for *timeout*.
  std::vector<attempt_key> take_lost(const lease_book& book, time_point now,
                                     std::chrono::milliseconds timeout);

private:
  /// Ordered by the time at which the wait began.
  std::deque<std::pair<time_point, attempt_key>> queue_;

  /// The last call of `note_backlog` for each node.
  std::map<std::string, time_point> backlogs_;
};

} // namespace coppice
