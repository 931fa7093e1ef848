// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/service/local_services.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace coppice {

/// An instance on this node, remembered until the cluster knows of its end.
struct hosted_instance {
  /// It was told to leave.
  bool leaving = false;
  /// It was told to end at once.
  bool ending = false;
  /// It has stopped or failed, so its next epoch may begin.
  bool over = false;
  /// It is a daemon or was adopted: it has its time to stop, even without a
  /// place.
  bool is_spared = false;
};

/// What a node must do to match what the cluster placed on it.
struct host_plan {
  struct placed {
    const proto::ServiceRow* row = nullptr;
    const proto::ServicePlace* place = nullptr;
  };

  std::vector<placed> start;
  /// Instances that must be told to leave.
  std::vector<instance_key> leave;
  /// Instances to end at once: another epoch of them is elsewhere by now, or a
  /// user wants that.
  std::vector<instance_key> end;
  /// Instances that have ended, as the cluster already knows.
  std::vector<instance_key> forget;
  /// Instances to stop without saving their state: they have lost their place.
  std::vector<instance_key> dismiss;
};

/// Compares what a node has with the rows that the cluster sent it.
/// @param rows Must outlive the plan.
/// @param incarnation Number of the node's current start.
host_plan plan_host(const proto::ServicesReply& rows, const std::string& node,
                    uint64_t incarnation,
                    const std::map<instance_key, hosted_instance>& has);

} // namespace coppice
