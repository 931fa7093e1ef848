// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How a client chooses between TLS, a local socket and BASP (CAF's unencrypted
// protocol).

#include "apps/client/client_dial.hpp"

#include "actors/links/guarded_scribe.hpp"
#include "actors/links/middleman.hpp"
#include "actors/messages.hpp"
#include "apps/client/basp_codec.hpp"
#include "apps/client/client_credential.hpp"
#include "apps/client/frame_codec.hpp"
#include "config/node/state_folder.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/os/journal.hpp"
#include "runtime/os/wall_clock.hpp"
#include "tls/local_socket.hpp"
#include "tls/renewal.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <optional>
#include <random>
#include <utility>

namespace coppice {

namespace {

/// Time limit for one handshake, so that the client can try other managers.
constexpr std::chrono::milliseconds client_handshake_timeout{2'000};

error no_cluster_at(const host_port& target, const error& why) {
  return {why.code,
          "no cluster reached at " + to_string(target) + ": " + why.message};
}

error nobody_listens() {
  return {ec::unreachable, "nothing is listening there"};
}

tls::deadline from_now(std::chrono::milliseconds timeout) {
  return tls::deadline::clock::now() + timeout;
}

result<tcp_connection> connect_tcp(const host_port& target,
                                   std::chrono::milliseconds timeout) {
  auto end = from_now(timeout);
  auto found = resolve_host(target.host, target.port, timeout);
  if (!found)
    return found.error();
  auto x = connect_to_any(found.value(), end);
  if (!x.socket)
    return x.failure == ECONNREFUSED
             ? nobody_listens()
             : error{ec::unreachable, std::strerror(x.failure)};
  const int on = 1;
  ::setsockopt(x.socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  return x;
}

/// A node that has accepted a TCP connection.
struct reached_node {
  /// Returns that connection the first time, and a new one after that.
  result<unique_fd> take_socket() {
    if (first.socket)
      return std::exchange(first.socket, {});
    auto x
      = connect_tcp({first.peer.host(), target.port}, client_handshake_timeout);
    if (!x)
      return x.error();
    return std::move(x.value().socket);
  }

  host_port target;
  tcp_connection first;
};

/// A connection that the node has accepted.
struct greeted_link {
  std::unique_ptr<client_link> link;
  proto::Greeting greeting;
};

result<greeted_link> await_greeting(unique_fd fd, tls::session io,
                                    const host_port& target) {
  tls::link line{std::move(fd), std::move(io)};
  auto end = from_now(client_handshake_timeout);
  auto greeting = tls::greet(line.io, end);
  if (!greeting)
    return greeting.error();
  auto codec = std::make_unique<frame_codec>(line.io.is_secure());
  auto link = client_link::open(std::move(line), std::move(codec),
                                to_string(target), end);
  if (!link)
    return link.error();
  return greeted_link{std::move(link.value()), greeting.value()};
}

result<greeted_link> dial_with(const tls::credential& own, reached_node& node) {
  auto fd = node.take_socket();
  if (!fd)
    return fd.error();
  tls::session io{tls::cluster_context(own), fd.value().get(),
                  tls::client_protocol};
  return await_greeting(std::move(fd.value()), std::move(io), node.target);
}

result<greeted_link> dial_with_file(const std::filesystem::path& file,
                                    reached_node& node) {
  auto own = load_client_credential(file);
  if (!own)
    return own.error();
  auto x = dial_with(own.value(), node);
  if (!x
      || !tls::needs_renewal(own.value(), x.value().greeting, wall_clock_ms()))
    return x;
  auto next = renew_client_credential(*x.value().link, own.value(), file);
  // Connecting with the new credential confirms to the cluster that it is
  // saved.
  if (next)
    return dial_with(next.value(), node);
  if (next.error().code != ec::unreachable)
    log::print(log::level::warn,
               "coppice: warning: the credential expires at "
                 + tls::format_utc_minute(tls::expires_at(own.value().own))
                 + ", and cannot be renewed: " + next.error().message);
  return x;
}

using link_result = result<std::unique_ptr<client_link>>;

link_result link_of(result<greeted_link> x) {
  if (!x)
    return x.error();
  return std::move(x.value().link);
}

link_result greet_locally(unique_fd fd, const host_port& target) {
  if (!fd)
    return nobody_listens();
  tls::session plain{fd.get()};
  return link_of(await_greeting(std::move(fd), std::move(plain), target));
}

caf::node_id random_node_id() {
  std::random_device entropy;
  caf::node_id::default_data::host_id_type host{};
  for (size_t i = 0; i < host.size(); i += sizeof(uint32_t)) {
    uint32_t word = entropy() | 1; // An id of zeros would be invalid.
    std::memcpy(&host[i], &word, sizeof(word));
  }
  return caf::make_node_id(1, host);
}

link_result dial_with_basp(reached_node& node,
                           std::chrono::milliseconds timeout) {
  auto fd = node.take_socket();
  if (!fd)
    return fd.error();
  tls::session plain{fd.value().get()};
  auto codec = std::make_unique<basp_codec>(
    basp_codec::options{app_identifier, random_node_id(),
                        net::liveness{}.heartbeat},
    net::link_time());
  return client_link::open({std::move(fd.value()), std::move(plain)},
                           std::move(codec), to_string(node.target),
                           from_now(timeout));
}

/// Returns nothing if the node has no local socket, or refuses this user there.
std::optional<link_result> dial_local_socket(const reached_node& node) {
  auto local = tls::dial_beside(node.first.peer.host(), node.target.port);
  if (!local)
    return local.error();
  if (!local.value())
    return std::nullopt;
  auto x = greet_locally(std::move(local.value()), node.target);
  if (!x && x.error().code != ec::unreachable)
    return std::nullopt;
  return x;
}

link_result dial_without_credential(reached_node& node,
                                    std::chrono::milliseconds timeout) {
  if (auto local = dial_local_socket(node))
    return std::move(*local);
  auto x = dial_with_basp(node, timeout);
  // A starting node opens its port before its local socket. Once it has
  // answered on the port, both are open.
  if (!x && x.error().code == ec::protocol_violation)
    if (auto local = dial_local_socket(node))
      return std::move(*local);
  return x;
}

link_result dial_any_way(const client_options& options, const host_port& target,
                         dial_timeouts timeouts) {
  if (target.host.starts_with('@'))
    return greet_locally(tls::dial_locally(target.host), target);
  auto first = connect_tcp(target, timeouts.connect);
  if (!first)
    return first.error();
  reached_node node{target, std::move(first.value())};
  auto credential = options.credential;
  // `coppice node` may have created it while this client waited for the port.
  if (auto own = own_credential_file(); credential.empty()
                                        && is_loopback(target)
                                        && ::access(own.c_str(), F_OK) == 0)
    credential = own;
  if (credential.empty())
    return dial_without_credential(node, timeouts.plain_handshake);
  auto x = link_of(dial_with_file(credential, node));
  if (x || x.error().code != ec::conflict)
    return x;
  // The node does not speak TLS. Fall back to BASP only locally, where no
  // attacker can force a downgrade.
  if (is_loopback(target))
    return dial_with_basp(node, timeouts.plain_handshake);
  return error{ec::unreachable,
               "the node does not use TLS, but this client has the credential "
                 + credential.string()};
}

} // namespace

result<std::unique_ptr<client_link>> dial_node(const client_options& options,
                                               const host_port& target,
                                               dial_timeouts timeouts) {
  auto x = dial_any_way(options, target, timeouts);
  if (!x)
    return no_cluster_at(target, x.error());
  return x;
}

result<std::string> probe(const host_port& address,
                          std::chrono::milliseconds timeout) {
  if (address.host.starts_with('@')) {
    if (!tls::dial_locally(address.host))
      return no_cluster_at(address, nobody_listens());
    return address.host;
  }
  auto x = connect_tcp(address, timeout);
  if (!x)
    return no_cluster_at(address, x.error());
  return x.value().peer.host();
}

} // namespace coppice
