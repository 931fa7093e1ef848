// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/node/node.hpp"
#include "config/node/node_config.hpp"
#include "runtime/error.hpp"

#include <memory>

namespace coppice {

/// Starts the part of a node with the role `gateway`: the HTTP server and
/// HTTP_BRIDGE.
/// @param socket Already listens for clients, and is taken over. If it is -1,
///               the gateway listens where the configuration says.
/// @returns `system_failure` that names the option at fault if it cannot
///          listen.
result<std::unique_ptr<node_part>>
start_gateway(const node_config& config, int socket, node_surroundings here);

} // namespace coppice
