// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/links/tcp_dial.hpp"

#include "runtime/os/endpoints.hpp"
#include "runtime/os/keep_alive.hpp"

#include <cerrno>
#include <system_error>

namespace coppice::net {

namespace {

/// CAF's heartbeats begin after its handshake; a peer that vanishes before that
/// would block all later attempts to dial the same address.
constexpr keep_alive_probes peer_probes{5, 3, 3};

} // namespace

result<int> tcp_dial(const std::string& host, uint16_t port,
                     std::chrono::milliseconds deadline) {
  auto found = resolve_host(host, port);
  if (!found)
    return error{ec::unreachable,
                 "cannot resolve " + host + ": " + found.error().message};
  auto x = connect_to_any(found.value(),
                          std::chrono::steady_clock::now() + deadline);
  if (!x.socket)
    return error{ec::unreachable,
                 "cannot connect to " + host + ":" + std::to_string(port) + ": "
                   + std::system_category().message(x.failure)};
  probe_while_silent(x.socket.get(), peer_probes);
  return x.socket.release();
}

probe_result tcp_probe(const std::string& host, uint16_t port,
                       std::chrono::milliseconds deadline) {
  auto found = resolve_host(host, port);
  if (!found)
    return probe_result::unreachable;
  auto x = connect_to_any(found.value(),
                          std::chrono::steady_clock::now() + deadline);
  if (x.socket)
    return probe_result::reached;
  return x.failure == ECONNREFUSED ? probe_result::refused
                                   : probe_result::unreachable;
}

} // namespace coppice::net
