// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/os/own_ports.hpp"

#include "runtime/text/strings.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <set>
#include <sstream>
#include <string>

namespace coppice {

namespace {

/// A line of /proc/net/tcp or tcp6 in the state LISTEN.
struct tcp_listener {
  /// In network byte order; IPv4 uses only the first word.
  std::array<uint32_t, 4> address{};
  bool is_ipv6 = false;
  uint16_t port = 0;
  /// The socket's name in /proc/PID/fd: `socket:[INODE]`.
  std::string socket;
};

/// @returns False at the first line that is not a listener. The kernel lists
///          listeners first.
bool add_listener(const std::string& line, std::vector<tcp_listener>& out) {
  std::istringstream in{line};
  const std::vector<std::string> words{std::istream_iterator<std::string>{in},
                                       {}};
  if (words.size() < 10 || words[3] != "0A")
    return false;
  const std::string_view local = words[1];
  auto colon = local.find(':');
  auto& x = out.emplace_back();
  x.is_ipv6 = colon == 32;
  for (size_t i = 0; i < std::min<size_t>(colon / 8, 4); ++i)
    x.address[i]
      = leading_number<uint32_t>(local.substr(8 * i, 8), 16).value_or(0);
  x.port = leading_number<uint16_t>(local.substr(colon + 1), 16).value_or(0);
  x.socket = "socket:[" + words[9] + ']';
  return true;
}

std::vector<tcp_listener> read_listeners() {
  std::vector<tcp_listener> out;
  for (auto* file : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream in{file};
    std::string line;
    std::getline(in, line); // The heading.
    while (std::getline(in, line) && add_listener(line, out))
      ;
  }
  return out;
}

std::set<std::string> open_files_of(const std::vector<pid_t>& processes) {
  std::set<std::string> out;
  for (auto pid : processes) {
    std::error_code err;
    std::error_code ignored;
    for (std::filesystem::directory_iterator
           i{"/proc/" + std::to_string(pid) + "/fd", err},
         end;
         !err && i != end; i.increment(err))
      out.insert(std::filesystem::read_symlink(i->path(), ignored));
  }
  return out;
}

result<tcp_listener> find_own_listener(const std::vector<pid_t>& processes,
                                       uint16_t port) {
  auto all = read_listeners();
  auto own = open_files_of(processes);
  std::set<uint16_t> others;
  const tcp_listener* found = nullptr;
  auto is_shared = false;
  for (auto& x : all)
    if (!own.contains(x.socket))
      is_shared |= x.port == port;
    else if (x.port != port)
      others.insert(x.port);
    else if (!found)
      found = &x;
  if (found && !is_shared)
    return *found;
  auto why = (found ? "another program also listens on port "
                    : "none of its processes listens on port ")
             + std::to_string(port);
  for (auto other : others)
    why += (other == *others.begin() ? "; they listen on " : ", ")
           + std::to_string(other);
  return error{ec::not_found, why};
}

/// Linux connects to this machine if the address is 0.0.0.0 or ::.
bool connect_to(const unique_fd& socket, const tcp_listener& x) {
  sockaddr_in v4{AF_INET, htons(x.port), {x.address[0]}, {}};
  sockaddr_in6 v6{AF_INET6, htons(x.port), 0, {}, 0};
  std::memcpy(&v6.sin6_addr, x.address.data(), sizeof(v6.sin6_addr));
  return (x.is_ipv6 ? ::connect(socket.get(), reinterpret_cast<sockaddr*>(&v6),
                                sizeof(v6))
                    : ::connect(socket.get(), reinterpret_cast<sockaddr*>(&v4),
                                sizeof(v4)))
         == 0;
}

} // namespace

result<> check_own_port(const std::vector<pid_t>& processes, uint16_t port) {
  COPPICE_TRY(find_own_listener(processes, port));
  return ok();
}

result<unique_fd> connect_to_own_port(const std::vector<pid_t>& processes,
                                      uint16_t port) {
  auto found = COPPICE_TRY(find_own_listener(processes, port));
  unique_fd out{::socket(found.is_ipv6 ? AF_INET6 : AF_INET,
                         SOCK_STREAM | SOCK_CLOEXEC, 0)};
  const timeval timeout{2, 0};
  const int on = 1;
  ::setsockopt(out.get(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
  ::setsockopt(out.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  if (!connect_to(out, found))
    return error{ec::unreachable, "cannot connect to port "
                                    + std::to_string(port) + ": "
                                    + std::system_category().message(errno)};
  // Another program may have taken the port in between.
  if (std::ranges::count(read_listeners(), found.socket, &tcp_listener::socket)
      == 0)
    return error{ec::unreachable,
                 "port " + std::to_string(port) + " was closed"};
  return out;
}

result<uint16_t> find_free_port() {
  const unique_fd fd{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  sockaddr_in address{};
  address.sin_family = AF_INET;
  socklen_t size = sizeof(address);
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  if (!fd || ::bind(fd.get(), generic, size) != 0
      || ::getsockname(fd.get(), generic, &size) != 0)
    return error{ec::system_failure,
                 std::string{"no TCP port is free: "} + std::strerror(errno)};
  return ntohs(address.sin_port);
}

} // namespace coppice
