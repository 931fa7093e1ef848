// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"
#include "proto/api.pb.h"
#include "runtime/health/ageing/ageing_watch.hpp"
#include "runtime/health/ageing/latency_watch.hpp"
#include "runtime/os/process_meter.hpp"
#include "runtime/os/shared_room.hpp"
#include "runtime/service/local_services.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace coppice {

/// Limits beyond which nodes and processes count as worn.
struct vital_limits {
  ageing_limits sizes;
  /// For the processes of services.
  latency_limits latency;
  /// Memory limit of the node; 0 for that of the machine or its control group.
  uint64_t memory = 0;
};

/// Converts the configured limits.
vital_limits vital_limits_of(const node_config::ageing_section& x);

/// Resources that a process shares with others.
struct vital_room {
  shared_room memory;
  shared_room threads;
};

/// Returns the measures to watch for a process with these sizes, its memory
/// first.
/// @param load Its requests per second.
std::vector<vital_measure> vitals_of(const process_sizes& x,
                                     const vital_room& room, double load);

/// Measures a node and the processes of its services, and watches them for
/// wear. Not thread-safe.
class node_vitals {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// @param services Services on this node; null if there are none.
  node_vitals(const vital_limits& limits,
              std::shared_ptr<const local_services> services);

  /// Measures everything, and appends the results to *out*.
  void measure(proto::VitalsRequest& out);

private:
  struct watched {
    time_point began;
    ageing_watch sizes;
    latency_watch latency;
    /// Time of the last measurement, and the number of requests until then.
    time_point measured;
    uint64_t requests = 0;
  };

  void measure_self(proto::VitalsRequest& out, time_point now);

  void measure_services(proto::VitalsRequest& out, time_point now);

  void watch_process(watched& x, const local_service& service,
                     const process_findings& found, const process_sizes& sizes,
                     time_point now) const;

  /// Returns the resources of a process with this memory limit; 0 if it has
  /// none.
  vital_room room_for(uint64_t memory_limit) const;

  vital_limits limits_;

  std::shared_ptr<const local_services> services_;

  time_point began_;

  ageing_watch self_;

  group_meter meter_;

  /// As measured last.
  vital_room room_;

  std::map<instance_key, watched> instances_;
};

/// Measures the file system that has *dir*; `nullopt` if that fails.
std::optional<proto::DiskSpace> disk_space(const std::filesystem::path& dir,
                                           uint64_t reserve_bytes);

} // namespace coppice
