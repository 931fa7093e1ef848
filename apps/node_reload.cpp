// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/node_reload.hpp"

#include "apps/commands/commands.hpp"
#include "tls/local_socket.hpp"

#include <string>

namespace coppice {

namespace {

/// Returns the `--connect` value with which the node's own user reaches the
/// cluster without a credential.
std::string local_connect_address(const node_config& x) {
  // Prefer the local socket: the running node may not use TLS yet, even if its
  // new configuration does.
  auto socket = tls::socket_of_node(x.data.dir);
  if (tls::dial_locally(socket))
    return socket;
  auto out = x.node.roles.manager ? to_string(x.node.listen) : "";
  for (auto& manager : x.worker.managers)
    out += (out.empty() ? "" : ",") + to_string(manager);
  return out;
}

} // namespace

int reload_node(const node_config& x) {
  return run_command({"regenerate", "node:" + x.node.id, "--wait",
                      "--reason=reload",
                      "--connect=" + local_connect_address(x)});
}

} // namespace coppice
