// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/health/node_entry.hpp"
#include "runtime/health/regeneration/regeneration_facts.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Decides what is regenerated, and when. Pure functions of durable state,
// reports of nodes, and the time.

namespace coppice {

/// Daily hours in UTC. They span midnight if *from* is after *to*.
struct daily_hours {
  std::chrono::minutes from{0};
  std::chrono::minutes to{0};

  /// Returns whether they contain *now_ms*, a Unix time in milliseconds.
  bool contain(int64_t now_ms) const;

  friend bool operator==(const daily_hours&, const daily_hours&) = default;
};

/// Limits on what regeneration may cost.
struct regeneration_policy {
  using ms = std::chrono::milliseconds;

  /// Maximum nodes regenerated at once. Service instances do not count: they
  /// wait for each other anyway.
  size_t max_parallel = 1;
  /// Share of the workers that must stay, if there are two or more.
  double capacity_floor = 0.5;
  /// Pause before the same target is regenerated for wear or age again; doubled
  /// for each time that it was not cured.
  ms cooldown{600'000};
  /// Maximum age of a node; 0 means no limit.
  ms every{0};
  /// Hours in which targets are regenerated only at their limit, or on request.
  std::optional<daily_hours> quiet{};
};

/// Time of a decision.
struct planner_time {
  /// State time, as in the rows; for durations.
  int64_t state_ms = 0;
  /// Unix time; for the hour of the day.
  int64_t date_ms = 0;
};

/// Data that a decision is based on.
struct regeneration_scene {
  /// All remembered regenerations, in order.
  const std::vector<proto::RegenerationRow>& all;
  /// The list of nodes.
  const std::vector<node_entry>& nodes;
  const std::vector<known_manager>& managers;
  /// Last report of each node.
  const std::vector<const proto::VitalsRequest*>& said;
};

/// Returns an error if *x* may not begin now, even on request: too many nodes
/// are being regenerated, or the managers would lose their quorum.
result<> may_begin(const proto::RegenerationRow& x,
                   const regeneration_scene& scene,
                   const regeneration_policy& policy);

/// Returns the maximum age of *node*: three quarters of `every` or more, by its
/// name, so that nodes that started together restart apart.
std::chrono::milliseconds oldest(std::string_view node,
                                 const regeneration_policy& policy);

/// Returns the regenerations that should begin now because of wear: services
/// first, and their node only if none of its services can be tried. A service
/// that was regenerated in vain is not tried again before its node. Nodes that
/// have reached their maximum age come last.
/// @param held_back Gets a clause for users if a node must wait for other
/// workers.
std::vector<proto::RegenerationRow>
what_wears(const regeneration_scene& scene, const regeneration_policy& policy,
           const planner_time& now, std::string* held_back = nullptr);

} // namespace coppice
