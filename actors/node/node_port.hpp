// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/directory/directory.hpp"
#include "actors/links/middleman.hpp"
#include "actors/links/trust_keeper.hpp"
#include "actors/node/node.hpp"
#include "actors/node/node_network.hpp"
#include "config/node/node_credential.hpp"
#include "tls/lobby.hpp"

#include <caf/fwd.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace coppice {

/// The port on which a node listens, with TLS if the node has a credential.
/// This class also opens the local sockets and starts TRUST_KEEPER.
class node_port {
public:
  node_port(caf::actor_system& sys, const node_config& config,
            const node_start& start);

  /// Renews a credential that needs it before its first use, and starts
  /// TRUST_KEEPER.
  /// @returns The TRUST_KEEPER; an invalid handle without TLS.
  api_actor start_keeper();

  /// Listens. Connections wait until `serve`.
  /// @returns The number of the port.
  result<uint16_t> listen(const directory_impl& published);

  /// Starts accepting connections: passes those of nodes to CAF, starts a
  /// CLIENT_PORT for each client, and answers join requests.
  /// @param place Its *cluster* is CLUSTER_LINK.
  result<> serve(const trust_keeper_contacts& place);

  /// Starts a CAF middleman that connects to other nodes with this node's
  /// credential.
  caf::io::middleman_actor
  make_dialler(std::chrono::milliseconds patience) const;

  net::node_prober make_prober() const;

  /// Returns COPPICE_ADDRESS for the commands of this node.
  std::string address_for_commands() const;

private:
  result<std::string> answer_join(const proto::JoinRequest& x) const;

  /// Stops a fleet's node that the cluster will never take back.
  void give_up(const std::string& why) const;

  caf::actor_system& sys_;
  const node_config& config_;
  tls::keyring_ptr keys_;
  std::function<void()> stop_;
  node_network* network_;
  trust_keeper_actor keeper_;
  directory_impl directory_;
  uint16_t port_number_ = 0;
  tls::lobby_options options_;
  std::unique_ptr<tls::lobby> lobby_;
};

} // namespace coppice
