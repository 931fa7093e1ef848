// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"
#include "actors/worker/executor_options.hpp"
#include "config/node/node_config.hpp"
#include "runtime/health/node_troubles.hpp"
#include "runtime/trigger/firing_board.hpp"

#include <caf/actor.hpp>
#include <caf/fwd.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace coppice {

/// Start options of a node's own cluster.
struct own_cluster_options {
  /// Configuration of the node.
  node_config config;
  uint64_t incarnation = 0;
  /// What its worker can run.
  std::vector<task_kind> kinds;
  /// Adds what it needs for commands.
  std::function<void(executor_options&)> equip;
  std::shared_ptr<firing_board> board;
  /// The real cluster.
  api_actor cluster;
  std::shared_ptr<node_troubles> troubles;
  /// Called with name and handle of each part, and whether it has parts.
  std::function<void(const std::string&, const caf::actor&, bool)> hang;
};

/// Returns whether the node has had its own cluster before.
bool has_own_cluster(const node_config& x);

/// Starts a cluster of this node alone, which nobody else can reach: a manager
/// and a worker, for the triggers that the node starts by itself. These get all
/// that tasks have, whether or not the real cluster answers.
/// @returns The actor that answers for it. Null if its files cannot be used;
///          then the log says why.
api_actor start_own_cluster(caf::actor_system& sys,
                            own_cluster_options options);

} // namespace coppice
