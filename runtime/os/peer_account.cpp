// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/peer_account.hpp"

#include "runtime/os/unique_fd.hpp"

#include <fmt/format.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pwd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <system_error>
#include <utility>
#include <vector>

namespace coppice {

namespace {

constexpr uint32_t loopback_interface = 1;

union socket_address {
  bool is_loopback() const {
    if (any.sa_family == AF_INET)
      return ntohl(v4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
    return IN6_IS_ADDR_LOOPBACK(&v6.sin6_addr)
           || (IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr)
               && v6.sin6_addr.s6_addr[12] == IN_LOOPBACKNET);
  }

  /// Copies the IP address to *out*, and returns the port in network order.
  uint16_t split(void* out) const {
    if (any.sa_family == AF_INET)
      std::memcpy(out, &v4.sin_addr, sizeof(v4.sin_addr));
    else
      std::memcpy(out, &v6.sin6_addr, sizeof(v6.sin6_addr));
    return any.sa_family == AF_INET ? v4.sin_port : v6.sin6_port;
  }

  sockaddr_in6 v6;
  sockaddr_in v4;
  sockaddr any;
};

std::optional<socket_address> address_of(int fd, decltype(::getpeername) get) {
  socket_address out{};
  socklen_t size = sizeof(out);
  return get(fd, &out.any, &size) == 0 ? std::optional{out} : std::nullopt;
}

error unknown_account() {
  return {ec::not_found,
          "the other end has closed, or is in another network namespace"};
}

error unsupported_lookup() {
  return {ec::forbidden,
          "this kernel cannot tell who owns a connection; use TLS, or use "
          "node.insecure = yes and --connect"};
}

/// Looks up one TCP socket, as sock_diag(7) describes. If no connection has
/// these addresses, Linux reports the listener that would accept it.
result<inet_diag_msg> find_tcp_socket(sa_family_t family,
                                      const inet_diag_sockid& id) {
  struct {
    nlmsghdr head;
    inet_diag_req_v2 body;
  } query{{sizeof(query), SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 0, 0},
          {static_cast<uint8_t>(family), IPPROTO_TCP, 0, 0, 0, id}};
  struct {
    nlmsghdr head;
    inet_diag_msg body;
  } reply{};
  const unique_fd fd{
    ::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG)};
  if (!fd && errno != EMFILE && errno != ENFILE && errno != ENOMEM
      && errno != ENOBUFS)
    return unsupported_lookup();
  // The kernel has replied when `send` returns.
  if (!fd || ::send(fd.get(), &query, sizeof(query), 0) < 0
      || ::recv(fd.get(), &reply, sizeof(reply), MSG_DONTWAIT) < 0)
    return error{ec::system_failure,
                 "cannot ask the kernel who owns the other end: "
                   + std::system_category().message(errno)};
  if (reply.head.nlmsg_type != SOCK_DIAG_BY_FAMILY)
    return unknown_account();
  return reply.body;
}

/// Returns an address and port as /proc/net/tcp6 prints them.
std::string table_address(sa_family_t family, std::span<const uint32_t, 4> x,
                          uint16_t port) {
  return family == AF_INET ? fmt::format("{:024X}{:08X}:{:04X}", htonl(0xffff),
                                         x[0], ntohs(port))
                           : fmt::format("{:08X}{:08X}{:08X}{:08X}:{:04X}",
                                         x[0], x[1], x[2], x[3], ntohs(port));
}

/// Does the same as `find_tcp_socket` by reading the list of all sockets. That
/// takes milliseconds, but also works under an emulator or without tcp_diag.
result<inet_diag_msg> find_listed_socket(sa_family_t family,
                                         const inet_diag_sockid& id) {
  constexpr std::array<uint32_t, 4> any{};
  const auto near = table_address(family, id.idiag_src, id.idiag_sport);
  const auto far = table_address(family, id.idiag_dst, id.idiag_dport);
  const auto any_v4 = table_address(AF_INET, any, id.idiag_sport);
  const auto any_v6 = table_address(AF_INET6, any, id.idiag_sport);
  const auto v4_prefix = any_v4.substr(0, 24);
  std::map<uid_t, inet_diag_msg> listeners;
  for (auto& [file, prefix] : {std::pair{"/proc/net/tcp", v4_prefix},
                               std::pair{"/proc/net/tcp6", std::string{}}}) {
    std::ifstream table{file};
    std::string local;
    std::string remote;
    std::string unused;
    unsigned state = 0;
    inet_diag_msg x{};
    while (std::getline(table, unused) >> unused >> local >> remote >> std::hex
           >> state >> std::dec >> unused >> unused >> unused >> x.idiag_uid
           >> unused >> x.idiag_inode) {
      x.idiag_state = static_cast<uint8_t>(state);
      local.insert(0, prefix);
      if (state != TCP_LISTEN && local == near && prefix + remote == far)
        return x;
      if (state == TCP_LISTEN
          && (local == near || local == any_v6
              || (local == any_v4 && near.starts_with(v4_prefix))))
        listeners[x.idiag_uid] = x;
    }
  }
  // The list does not tell which of several listeners would accept.
  if (listeners.size() != 1)
    return unknown_account();
  return listeners.begin()->second;
}

result<uid_t> tcp_peer_account(int fd, const socket_address& peer,
                               socket_origin origin,
                               decltype(find_tcp_socket) find) {
  auto own = address_of(fd, ::getsockname);
  if (!own)
    return unknown_account();
  inet_diag_sockid id{};
  id.idiag_if = loopback_interface;
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  id.idiag_sport = peer.split(id.idiag_src);
  auto own_port = own->split(id.idiag_dst);
  // The listener is read first: a connection that still waits afterwards has
  // waited for that listener, and not for an earlier one.
  auto listener = origin == socket_origin::dialled
                    ? find(peer.any.sa_family, id)
                    : unknown_account();
  id.idiag_dport = own_port;
  auto found = find(peer.any.sa_family, id);
  // A kernel without tcp_diag does not find this process's own end either.
  if (!found && found.error().code == ec::not_found) {
    std::swap(id.idiag_src, id.idiag_dst);
    std::swap(id.idiag_sport, id.idiag_dport);
    if (auto x = find(peer.any.sa_family, id); !x)
      found
        = x.error().code == ec::not_found ? unsupported_lookup() : x.error();
  }
  // After a reset, another connection may have the same addresses.
  if (!address_of(fd, ::getpeername))
    return unknown_account();
  if (!found)
    return found.error();
  auto& x = found.value();
  // A socket that no process holds has no inode, and may report the uid 0.
  if (x.idiag_inode != 0 && x.idiag_state != TCP_LISTEN)
    return x.idiag_uid;
  auto awaits_accept = x.idiag_state == TCP_LISTEN
                       || x.idiag_state == TCP_SYN_RECV
                       || x.idiag_state == TCP_ESTABLISHED;
  if (awaits_accept && listener && listener.value().idiag_inode != 0)
    return listener.value().idiag_uid;
  return unknown_account();
}

result<uid_t> unix_peer_account(int fd) {
  ucred peer{};
  socklen_t size = sizeof(peer);
  if (::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
    return unknown_account();
  return peer.uid;
}

/// Returns the uid that stands for all accounts which this user namespace does
/// not map; none if it maps all. See user_namespaces(7).
std::optional<uid_t> read_overflow_uid() {
  uid_t first = 0;
  uid_t count = 0;
  std::ifstream{"/proc/self/uid_map"} >> first >> first >> count;
  if (count == std::numeric_limits<uid_t>::max())
    return std::nullopt;
  uid_t out = 65'534;
  std::ifstream{"/proc/sys/kernel/overflowuid"} >> out;
  return out;
}

} // namespace

result<uid_t> peer_account(int fd, socket_origin origin) {
  static const auto overflow_uid = read_overflow_uid();
  auto peer = address_of(fd, ::getpeername);
  if (!peer)
    return unknown_account();
  auto x = peer->any.sa_family == AF_UNIX
             ? unix_peer_account(fd)
             : tcp_peer_account(fd, *peer, origin, find_tcp_socket);
  if (!x && x.error().code == ec::forbidden)
    x = tcp_peer_account(fd, *peer, origin, find_listed_socket);
  if (x && x.value() == overflow_uid)
    return error{
      ec::forbidden,
      "the other end belongs to an account outside this user namespace; use "
      "TLS, or use node.insecure = yes and --connect"};
  return x;
}

bool is_root_or_self(const result<uid_t>& x) {
  return x && (x.value() == 0 || x.value() == ::geteuid());
}

result<> check_dialled_account(int fd) {
  if (auto peer = address_of(fd, ::getpeername);
      peer && peer->any.sa_family != AF_UNIX && !peer->is_loopback())
    return ok();
  auto uid = peer_account(fd, socket_origin::dialled);
  if (!uid)
    return uid.error().code == ec::forbidden
             ? uid.error()
             : error{ec::unreachable, uid.error().message};
  if (is_root_or_self(uid) || account_name(uid.value()) == "coppice")
    return ok();
  return error{ec::protocol_violation,
               "the program there belongs to the account "
                 + account_name(uid.value())};
}

std::string account_name(uid_t x) {
  passwd entry{};
  passwd* found = nullptr;
  std::vector<char> buffer(size_t{64} << 10);
  ::getpwuid_r(x, &entry, buffer.data(), buffer.size(), &found);
  return found ? entry.pw_name : std::to_string(x);
}

} // namespace coppice
