// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/client/client.hpp"
#include "apps/client/client_link.hpp"

#include <chrono>
#include <memory>

namespace coppice {

/// How long one attempt to reach a node may wait.
struct dial_timeouts {
  /// For resolving the name and connecting.
  std::chrono::milliseconds connect;
  /// For the handshake of a node without TLS.
  std::chrono::milliseconds plain_handshake;
};

/// Connects over TLS with the client's credential, and renews the credential if
/// it is due. Without a credential, connects through the node's local socket if
/// it has one, and otherwise with BASP. Without TLS, the node must pass
/// `check_dialled_account`, unless a user without a credential has named it.
/// @returns `unreachable` if another try may work.
result<std::unique_ptr<client_link>> dial_node(const client_options& options,
                                               const host_port& target,
                                               dial_timeouts timeouts);

} // namespace coppice
