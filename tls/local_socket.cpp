// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/local_socket.hpp"

#include "runtime/os/peer_account.hpp"
#include "runtime/sha256.hpp"

#include <netdb.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <set>
#include <vector>

namespace coppice::tls {

namespace {

/// Calls `bind` or `connect` for a new socket.
template <class F>
unique_fd open_local_socket(const std::string& name, F attach) {
  sockaddr_un address{AF_UNIX, {}};
  auto size = name.copy(address.sun_path, sizeof(address.sun_path));
  address.sun_path[0] = '\0';
  unique_fd fd{
    ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  if (fd
      && attach(fd.get(), reinterpret_cast<sockaddr*>(&address),
                static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + size))
           == 0)
    return fd;
  return {};
}

std::string abstract_socket_name(const std::string& host,
                                 const std::string& port) {
  return "@coppice-" + host + '-' + port;
}

bool is_own_address(const std::string& host) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0)
    return false;
  unique_fd fd{::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  auto is_own = ::bind(fd.get(), found->ai_addr, found->ai_addrlen) == 0;
  ::freeaddrinfo(found);
  return is_own;
}

} // namespace

std::string socket_of_node(const std::filesystem::path& data_dir) {
  sha256 hash;
  hash.update(data_dir.string());
  return "@coppice-" + hash.finish().substr(0, 16);
}

std::string socket_beside(int listener) {
  sockaddr_storage address{};
  socklen_t size = sizeof(address);
  auto* own = reinterpret_cast<sockaddr*>(&address);
  char host[NI_MAXHOST] = {};
  char port[NI_MAXSERV] = {};
  ::getsockname(listener, own, &size);
  ::getnameinfo(own, size, host, sizeof(host), port, sizeof(port),
                NI_NUMERICHOST | NI_NUMERICSERV);
  return abstract_socket_name(host, port);
}

result<unique_fd> listen_locally(const std::string& name) {
  auto fd = open_local_socket(name, ::bind);
  if (!fd || ::listen(fd.get(), SOMAXCONN) != 0)
    return error{ec::system_failure, "cannot listen on the local socket " + name
                                       + ": " + std::strerror(errno)};
  return fd;
}

unique_fd dial_locally(const std::string& name) {
  return open_local_socket(name, ::connect);
}

result<unique_fd> dial_beside(const std::string& host, uint16_t port) {
  std::set<std::string> places{host, "::"};
  if (host.find(':') == std::string::npos)
    places.insert("0.0.0.0");
  std::vector<unique_fd> found;
  for (auto& place : places) {
    auto fd = dial_locally(abstract_socket_name(place, std::to_string(port)));
    // A socket with a full backlog counts, or a flood would hide the real one.
    if (fd || errno == EAGAIN)
      found.push_back(std::move(fd));
  }
  if (found.empty() || !is_own_address(host))
    return unique_fd{};
  // Only one process can have the port, but any user can bind a free socket
  // name.
  if (found.size() > 1)
    return error{ec::protocol_violation,
                 "a process on this machine pretends to be that node; 'ss -xlp "
                 "| grep @coppice' shows it"};
  return std::move(found.front());
}

result<proto::Identity> local_user(int fd) {
  auto uid = peer_account(fd, socket_origin::accepted);
  if (!is_root_or_self(uid))
    return error{ec::protocol_violation, "this user needs a credential"};
  proto::Identity x;
  x.set_kind(proto::Identity::CLIENT);
  x.set_name(uid.value() == 0 ? "root" : "uid-" + std::to_string(uid.value()));
  x.set_role(proto::ADMIN);
  return x;
}

} // namespace coppice::tls
