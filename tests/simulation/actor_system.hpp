// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/links/middleman.hpp"

#include <caf/actor_system_config.hpp>

namespace coppice::sim {

/// Configures an actor system as a node does, but without sockets, and with a
/// scheduler that runs ready actors in random order.
struct system_config : caf::actor_system_config {
  explicit system_config(net::liveness limits);
};

} // namespace coppice::sim
