// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/service.pb.h"
#include "runtime/health/node_entry.hpp"
#include "runtime/health/regeneration/phase_clock.hpp"

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Number of managers, and of healthy ones besides a given one.
struct manager_count {
  size_t all = 0;
  size_t others_well = 0;

  /// Returns whether the others can decide without that one. With up to two
  /// managers, every restart costs the quorum, so they always pass.
  bool has_quorum() const {
    return all <= 2 || others_well > all / 2;
  }
};

/// A manager that users have not removed.
struct known_manager {
  std::string name;
  /// Whether it votes in all groups, as far as is known. A new one does once it
  /// has caught up.
  bool votes = true;
};

/// Counts the managers besides *node*. One that was stopped is missing just
/// like one that is down: only users remove a manager.
manager_count count_managers(const std::vector<known_manager>& managers,
                             const std::vector<node_entry>& nodes,
                             std::string_view node);

/// What is known about the target of a regeneration.
struct regeneration_facts {
  phase_time time;
  /// Its node in the list; null if it is not there.
  const node_entry* node = nullptr;
  /// Last report of its node, from any start; null if this leader has none.
  const proto::VitalsRequest* said = nullptr;
  /// Service: current place of the instance; null if it has none.
  const proto::ServicePlace* place = nullptr;
  /// Service: whether the instance should not run any more.
  bool removed = false;
  /// Service: why one of its instances failed last.
  std::string last_failure{};
  /// Whether the instance, or one on the node, waits for its successor.
  bool overlaps = false;
  /// Node: a service with overlap that should have moved, and its last failure.
  std::string stranded{};
  /// Node: number of service instances on it.
  size_t services_here = 0;
  /// Node: whether another node could run one of them.
  bool others_serve = false;
  /// Node: whether services that it could run have no place, or start on it.
  bool services_begin = false;
  /// Node: whether the other managers can decide without it.
  bool quorum_without_it = true;
  /// Service: see `ServiceSpec`.
  std::chrono::milliseconds stop_timeout{0};

  /// Node: a native service that has left it, and is not ready elsewhere yet.
  std::string unloaded{};

  /// Node: such a service that the other nodes cannot load, and its last
  /// failure.
  std::string unloadable{};
};

/// Data from which the facts of all regenerations follow.
struct regeneration_view {
  /// The list of nodes.
  const std::vector<node_entry>& nodes;
  const std::vector<proto::ServiceRow>& services;
  const std::vector<known_manager>& managers;
  /// Last report of each node.
  const std::map<std::string, proto::VitalsRequest>& said;
  const phase_clock& clock;
};

/// Returns what is known about *row*; the result points into *all*.
regeneration_facts facts_of(const proto::RegenerationRow& row,
                            const regeneration_view& all);

/// Records in a new regeneration which native services its node hands over.
void add_handed_services(proto::RegenerationRow& row,
                         const std::vector<proto::ServiceRow>& services);

} // namespace coppice
