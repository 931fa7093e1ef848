// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/lease/worker_key.hpp"

#include <chrono>
#include <map>
#include <string>

namespace coppice {

/// Tracks which nodes with services each gateway reports as unreachable. Pure.
class reach_book {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Whether the gateways can reach one node.
  struct verdict {
    /// A gateway that cannot reach the node; empty if there is none.
    std::string gateway;
    /// Whether no gateway can reach the node.
    bool is_unanimous = false;
    /// Whether no gateway on another node can reach the node, so that services
    /// should move away from it.
    bool should_evacuate = false;
  };

  /// Replaces a gateway's list of unreachable nodes.
  void heard(const proto::ServicesRequest& x, time_point now);

  /// Forgets the gateways that have stopped polling.
  void sweep(time_point now);

  /// Returns whether the gateways can reach *node*.
  verdict judge(const worker_key& node, time_point now) const;

private:
  struct gateway_report {
    /// The gateway's report expires `gateway_expiry` after this time.
    time_point asked{};
    /// For each unreachable node, when the gateway first reported it.
    std::map<worker_key, time_point> unreached{};
  };

  std::map<std::string, gateway_report> gateways_;
};

} // namespace coppice
