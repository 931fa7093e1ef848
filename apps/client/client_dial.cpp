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
#include "runtime/os/peer_account.hpp"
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
  auto found = COPPICE_TRY(resolve_host(target.host, target.port, timeout));
  auto x = connect_to_any(found, end);
  if (!x.socket)
    return x.failure == ECONNREFUSED
             ? nobody_listens()
             : error{ec::unreachable, std::strerror(x.failure)};
  const int on = 1;
  ::setsockopt(x.socket.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  return x;
}

/// Checks who would receive what the client sends without TLS.
result<> check_plain_node(const unique_fd& fd) {
  auto okay = check_dialled_account(fd.get());
  if (okay || okay.error().code == ec::forbidden)
    return okay;
  if (okay.error().code == ec::unreachable)
    return error{ec::unreachable,
                 "the program there is not a Coppice manager, has just "
                 "stopped, or is in another network namespace"};
  return error{
    okay.error().code,
    okay.error().message
      + ", so nothing was sent; if it is the right node, its admin "
        "can invite you with 'coppice invite operator "
      + account_name(::geteuid())
      + "'; if it has no TLS, name it with --connect, without a credential, "
        "to get in or to see the admin's steps"};
}

/// A node that has accepted a TCP connection.
struct reached_node {
  /// Returns that connection the first time, and a new one after that.
  result<unique_fd> take_socket() {
    if (first.socket)
      return std::exchange(first.socket, {});
    auto x = COPPICE_TRY(
      connect_tcp({first.peer.host(), target.port}, client_handshake_timeout));
    return std::move(x.socket);
  }

  host_port target;
  tcp_connection first;
  /// Whether it may belong to any account, even without TLS.
  bool is_trusted = false;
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
  auto greeting = COPPICE_TRY(tls::greet(line.io, end));
  auto codec = std::make_unique<frame_codec>(line.io.is_secure());
  auto link = COPPICE_TRY(client_link::open(std::move(line), std::move(codec),
                                            to_string(target), end));
  link->node_version = greeting.version();
  return greeted_link{std::move(link), greeting};
}

result<greeted_link> dial_with(const tls::credential& own, reached_node& node) {
  auto fd = COPPICE_TRY(node.take_socket());
  tls::session io{tls::cluster_context(own), fd.get(), tls::client_protocol};
  return await_greeting(std::move(fd), std::move(io), node.target);
}

result<greeted_link> dial_with_file(const std::filesystem::path& file,
                                    reached_node& node) {
  auto own = COPPICE_TRY(load_client_credential(file));
  auto x = dial_with(own, node);
  if (!x || !tls::needs_renewal(own, x.value().greeting, wall_clock_ms()))
    return x;
  auto next = renew_client_credential(*x.value().link, own, file);
  // Connecting with the new credential confirms to the cluster that it is
  // saved.
  if (next)
    return dial_with(next.value(), node);
  if (next.error().code != ec::unreachable)
    log::print(log::level::warn,
               "coppice: warning: the credential expires at "
                 + tls::format_utc_minute(tls::expires_at(own.own))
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
  tls::session plain{fd.get()};
  return link_of(await_greeting(std::move(fd), std::move(plain), target));
}

link_result dial_named_socket(const host_port& target) {
  auto fd = tls::dial_locally(target.host);
  if (!fd)
    return nobody_listens();
  COPPICE_TRY(check_dialled_account(fd.get()));
  return greet_locally(std::move(fd), target);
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
  auto fd = COPPICE_TRY(node.take_socket());
  COPPICE_TRY(node.is_trusted ? ok() : check_plain_node(fd));
  tls::session plain{fd.get()};
  auto codec = std::make_unique<basp_codec>(
    basp_codec::options{app_identifier, random_node_id(),
                        net::liveness{}.heartbeat},
    net::link_time());
  return client_link::open({std::move(fd), std::move(plain)}, std::move(codec),
                           to_string(node.target), from_now(timeout));
}

/// Returns whether a local socket may stand for *node*. Any user can bind its
/// name, also beside the port of another user.
bool may_use_local_socket(reached_node& node, const unique_fd& local) {
  if (check_dialled_account(local.get()))
    return true;
  auto port = node.is_trusted ? node.take_socket() : nobody_listens();
  if (!port)
    return false;
  auto x = peer_account(local.get(), socket_origin::dialled);
  auto y = peer_account(port.value().get(), socket_origin::dialled);
  return x && y && x.value() == y.value();
}

/// Returns nothing if the node has no local socket, or refuses this user there.
std::optional<link_result> dial_local_socket(reached_node& node) {
  auto local
    = COPPICE_TRY(tls::dial_beside(node.first.peer.host(), node.target.port));
  if (!local || !may_use_local_socket(node, local))
    return std::nullopt;
  auto x = greet_locally(std::move(local), node.target);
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
    return dial_named_socket(target);
  auto first = COPPICE_TRY(connect_tcp(target, timeouts.connect));
  reached_node node{target, std::move(first)};
  auto credential = options.credential;
  // `coppice node` may have created it while this client waited for the port.
  if (auto own = own_credential_file(); credential.empty()
                                        && is_loopback(target)
                                        && ::access(own.c_str(), F_OK) == 0)
    credential = own;
  node.is_trusted = options.is_named && credential.empty();
  if (credential.empty())
    return dial_without_credential(node, timeouts.plain_handshake);
  auto x = link_of(dial_with_file(credential, node));
  // That file may be left from an earlier node of this user.
  if (!x && x.error().code == ec::protocol_violation
      && credential == own_credential_file())
    if (auto local = dial_local_socket(node))
      return std::move(*local);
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
