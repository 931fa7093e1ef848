// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/client/client.hpp"
#include "runtime/os/endpoints.hpp"
#include "tls/local_socket.hpp"

#include <cerrno>
#include <cstring>

namespace coppice {

namespace {

error unreachable(const host_port& address, const std::string& why) {
  return {ec::unreachable,
          "no cluster reached at " + to_string(address) + ": " + why};
}

} // namespace

result<std::string> probe(const host_port& address,
                          std::chrono::milliseconds timeout) {
  if (address.host.starts_with('@')) {
    if (!tls::dial_locally(address.host))
      return unreachable(address, "nothing is listening there");
    return address.host;
  }
  auto deadline = std::chrono::steady_clock::now() + timeout;
  auto found = resolve_host(address.host, address.port, timeout);
  if (!found)
    return unreachable(address, found.error().message);
  auto x = connect_to_any(found.value(), deadline);
  if (x.socket)
    return x.peer.host();
  return unreachable(address, x.failure == ECONNREFUSED
                                ? "nothing is listening there"
                                : std::strerror(x.failure));
}

} // namespace coppice
