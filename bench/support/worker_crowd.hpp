// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "bench/support/node_crowd.hpp"

#include <caf/actor.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace coppice::bench {

/// Turns the nodes of a `crowd` into workers. Each has the real
/// `manager_session` and `attempt_runner` for every shard, but its attempts run
/// nothing and never end.
class worker_crowd {
public:
  struct counters {
    /// Sessions that a leader has welcomed, and that are not lost.
    std::atomic<size_t> connected = 0;
    std::atomic<size_t> started = 0;
    /// Attempts that were stopped, because their leases had ended.
    std::atomic<size_t> stopped = 0;
    /// Pulls and reports.
    std::atomic<uint64_t> sent = 0;
  };

  /// @param nodes Must outlive this.
  worker_crowd(crowd& nodes, uint32_t shards)
    : nodes_(nodes),
      shards_(shards) {}

  ~worker_crowd();

  worker_crowd(const worker_crowd&) = delete;

  worker_crowd& operator=(const worker_crowd&) = delete;

  /// Connects a node to all shards.
  void add(size_t number, uint32_t slots, const std::string& label);

  size_t sessions() const {
    return sessions_.size();
  }

  const counters& done() const {
    return *done_;
  }

private:
  crowd& nodes_;
  uint32_t shards_;
  std::vector<caf::actor> sessions_;
  std::shared_ptr<counters> done_ = std::make_shared<counters>();
};

} // namespace coppice::bench
