// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/lease/worker_key.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace coppice::forward {

/// Decides when a gateway dials the nodes with services, and which of them it
/// cannot reach. Pure.
class reach_probes {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Updates the targets from the nodes that host instances. An unreachable
  /// node stays a target even without instances, so that services keep avoiding
  /// it.
  void update(const proto::ServicesReply& x);

  /// Forgets the incarnations of a node before *incarnation*.
  void forget(const std::string& node, uint64_t incarnation);

  /// Returns the nodes to dial, with their addresses. Each needs a `settle`.
  std::vector<std::pair<worker_key, std::string>> due(time_point now);

  /// Records the result of a probe.
  /// @returns Whether the result of `report` has changed.
  bool settle(const worker_key& node, bool is_reached, time_point now);

  /// Adds the workers that the probes cannot reach to *out*.
  void report(proto::ServicesRequest& out) const;

private:
  struct target {
    std::string address;
    /// Number of consecutive failed probes.
    uint32_t failures = 0;
    time_point due{};
  };

  std::map<worker_key, target> targets_;
  size_t open_ = 0;
};

} // namespace coppice::forward
