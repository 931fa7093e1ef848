// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/node/node.hpp"
#include "config/node/node_config.hpp"
#include "runtime/error.hpp"

#include <memory>

namespace coppice {

/// Sockets that already listen for clients; the gateway takes them over.
struct gateway_sockets {
  /// For `http.listen`. With -1, the gateway opens that itself.
  int api = -1;
  /// For `http.public`; -1 for none.
  int visitors = -1;
};

/// Starts the part of a node with the role `gateway`: the HTTP server and
/// HTTP_BRIDGE.
/// @returns `system_failure` that names the option at fault if it cannot
///          listen.
result<std::unique_ptr<node_part>> start_gateway(const node_config& config,
                                                 gateway_sockets sockets,
                                                 node_surroundings here);

} // namespace coppice
