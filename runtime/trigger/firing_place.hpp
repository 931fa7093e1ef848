// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/health/node_entry.hpp"

#include <set>
#include <string>
#include <vector>

// Who starts a trigger: the cluster as a whole, or nodes by themselves.

namespace coppice {

/// A node that runs tasks, according to the list of nodes.
struct known_worker {
  std::string node;
  std::vector<std::string> labels;
  bool healthy = false;

  bool operator==(const known_worker&) const = default;
};

/// Returns the workers in a list, except those that were stopped in good order,
/// or that are written off at the Unix time *now_ms*.
std::vector<known_worker> workers_in(const std::vector<node_entry>& xs,
                                     int64_t now_ms);

/// A place that may start triggers: the cluster, or a node.
struct firing_place {
  /// Name of the node; empty for the cluster.
  std::string node;
  std::vector<std::string> labels;
  /// Services that are ready on the node.
  std::set<std::string> services;
  /// All known workers.
  std::vector<known_worker> workers;
  /// Whether it may start anything: a node that was away asks for changes
  /// first.
  bool is_ready = true;
};

/// Returns whether nodes start the trigger by themselves.
bool is_for_nodes(const proto::Trigger& x);

/// Returns the service whose node starts the trigger; empty if there is none.
std::string service_of(const proto::Trigger& x);

/// Returns whether a trigger starts at *here*.
bool starts_at(const firing_place& here, const proto::Trigger& x);

/// Returns the workers whose labels match a trigger.
std::vector<known_worker> workers_for(const proto::Trigger& x,
                                      const std::vector<known_worker>& all);

/// Returns whether enough nodes are healthy for a trigger to start.
bool has_needed(const proto::Trigger& x, const std::vector<known_worker>& all);

/// Joint outcome of a firing on several nodes.
enum class joint_end { open, succeeded, failed };

/// @param succeeded Number of nodes on which it succeeded.
/// @param failed Number of nodes on which it failed.
/// @param all Number of nodes that should start it.
joint_end judge(const proto::Trigger& x, size_t succeeded, size_t failed,
                size_t all);

/// Checks where a trigger starts.
/// @returns `invalid_argument`; the text begins with the key that is wrong.
result<> check_place(const proto::Trigger& x);

} // namespace coppice
