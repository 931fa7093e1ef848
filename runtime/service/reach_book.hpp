// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/task/worker_key.hpp"

#include <chrono>
#include <map>
#include <string>

namespace coppice {

/// What gateways say about the nodes with services. Pure.
class reach_book {
public:
  using time_point = std::chrono::steady_clock::time_point;

  struct verdict {
    /// One that cannot reach the node; empty if there is none.
    std::string gateway;
    /// Whether no gateway can.
    bool is_unanimous = false;
    /// Whether none can but its own, so services should leave it.
    bool is_shunned = false;
  };

  /// Replaces what a gateway has said.
  void heard(const proto::ServicesRequest& x, time_point now);

  /// Forgets the gateways that have stopped asking.
  void sweep(time_point now);

  verdict judge(const worker_key& node, time_point now) const;

private:
  struct gateway_news {
    time_point asked{};
    /// Since when it says so.
    std::map<worker_key, time_point> unreached{};
  };

  std::map<std::string, gateway_news> gateways_;
};

} // namespace coppice
