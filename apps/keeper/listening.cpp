// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/keeper/listening.hpp"

#include "runtime/os/endpoints.hpp"

#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <string>
#include <thread>

namespace coppice {

namespace {

/// How long a node that was just killed may still hold its port.
constexpr auto port_release_timeout = std::chrono::seconds{2};

void set_socket_flag(const unique_fd& x, int flag, bool is_set) {
  auto value = is_set ? 1 : 0;
  ::setsockopt(x.get(), SOL_SOCKET, flag, &value, sizeof(value));
}

/// @returns An invalid descriptor on failure, with `errno` set.
unique_fd try_listen(const endpoint& where,
                     const std::vector<unique_fd>& replaced) {
  unique_fd fd{
    ::socket(where.address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  set_socket_flag(fd, SO_REUSEADDR, true);
  // With SO_REUSEPORT on all of them, the new socket can bind next to the old.
  set_socket_flag(fd, SO_REUSEPORT, !replaced.empty());
  for (auto& x : replaced)
    set_socket_flag(x, SO_REUSEPORT, true);
  auto is_bound = ::bind(fd.get(), where.get(), where.size) == 0;
  for (auto& x : replaced)
    set_socket_flag(x, SO_REUSEPORT, false);
  if (!is_bound || (replaced.empty() && ::listen(fd.get(), SOMAXCONN) != 0))
    return unique_fd{};
  return fd;
}

} // namespace

result<unique_fd> listen_on(const node_config& config, const char* option,
                            const host_port& where,
                            const std::vector<unique_fd>& replaced) {
  auto cannot = [&](const std::string& why) {
    return error{ec::system_failure,
                 config.where(option) + ": cannot listen on "
                   + (where.port == 0 ? where.host : to_string(where)) + ": "
                   + why};
  };
  auto found = resolve_host(where.host, where.port);
  if (!found)
    return cannot(found.error().message);
  auto deadline = std::chrono::steady_clock::now() + port_release_timeout;
  for (;;) {
    auto fd = try_listen(found.value().front(), replaced);
    if (fd)
      return fd;
    if (errno != EADDRINUSE)
      return cannot(std::strerror(errno));
    if (std::chrono::steady_clock::now() > deadline)
      return cannot("the port is already in use; choose another one, or stop "
                    "the program that uses it");
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
  }
}

result<> check_addresses(const node_config& x) {
  auto usable = listen_on(x, "node.listen", {x.node.listen.host, 0});
  if (usable && x.node.roles.worker)
    usable
      = listen_on(x, "worker.service_listen", {x.service_address().host, 0});
  return usable ? result<>{ok()} : usable.error();
}

} // namespace coppice
