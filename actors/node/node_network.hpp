// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/links/node_prober.hpp"

#include <caf/io/middleman_actor.hpp>

#include <chrono>
#include <set>
#include <string>

namespace coppice {

/// A network that replaces TCP for a node without TLS, as in a simulation.
class node_network {
public:
  virtual ~node_network() = default;

  /// Publishes *whom* at `node.listen`.
  virtual void listen(caf::strong_actor_ptr whom,
                      std::set<std::string> interface) = 0;

  /// See `net::spawn_middleman`.
  virtual caf::io::middleman_actor
  make_dialler(std::chrono::milliseconds deadline) = 0;

  virtual net::node_prober make_prober() = 0;
};

} // namespace coppice
