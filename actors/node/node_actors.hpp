// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/node/node.hpp"

#include <caf/fwd.hpp>

#include <memory>
#include <optional>

namespace coppice {

/// The actors of a node, and how they start and stop.
class node_actors {
public:
  virtual ~node_actors() = default;

  /// Starts everything.
  /// @returns An exit code if the node cannot run.
  virtual std::optional<int> start() = 0;

  /// Stops all actors, the worker first, because it needs the others to report
  /// its results. The link to the launcher stays open, because the keeper
  /// treats a node without that link as crashed.
  virtual void stop() = 0;

  /// Returns the exit code to use if the node has stopped itself with SIGTERM;
  /// otherwise 0.
  virtual int failure() const = 0;
};

/// @param config Must outlive the result.
std::unique_ptr<node_actors> make_node_actors(caf::actor_system& sys,
                                              const node_config& config,
                                              node_start start, node_code code);

} // namespace coppice
