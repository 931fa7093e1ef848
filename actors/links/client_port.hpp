// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"
#include "tls/session.hpp"

#include <caf/fwd.hpp>

#include <string>

namespace coppice::net {

/// The actors to which a CLIENT_PORT forwards the requests of clients.
struct client_port_contacts {
  /// The DIRECTORY of this node.
  api_actor directory;
  /// Receives the requests that are not about this node. On a manager, this is
  /// also the DIRECTORY.
  api_actor cluster;
  /// The name of this node.
  std::string node;
};

/// Starts a CLIENT_PORT, which serves one connection with the protocol of
/// `proto/client.proto` and ends with it. The client can reach no other actor,
/// and its role is checked for each request. Thread-safe.
void serve_client(caf::actor_system& sys, tls::link line,
                  const proto::Identity& client, client_port_contacts contacts);

} // namespace coppice::net
