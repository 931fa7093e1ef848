// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/node/announced_host.hpp"

#include "runtime/os/endpoints.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Chooses an address or host name of this machine that other nodes can reach.
std::string host_of_machine(const node_config& x, bool has_ipv6) {
  auto is_usable = [&](const endpoint& y) {
    return y.is_shareable() && (has_ipv6 || y.address.ss_family == AF_INET);
  };
  auto managers = x.worker.managers;
  managers.resize(std::min<size_t>(managers.size(), 3));
  for (auto& manager : managers)
    for (auto& there : addresses_of(manager.host, manager.port))
      if (auto here = source_for(there); here && is_usable(*here))
        return here->host();
  auto name = own_host_name();
  if (std::ranges::any_of(addresses_of(name), is_usable))
    return name;
  auto own = own_endpoints();
  return !own.empty() && is_usable(own.front()) ? own.front().host() : name;
}

} // namespace

std::string announced_host(const node_config& x, const host_port& listening) {
  auto& own = x.node.listen;
  if (!x.node.advertise.host.empty()
      && (is_wildcard(listening)
          || (listening.host == own.host && !is_loopback(own))))
    return x.node.advertise.host;
  if (!is_wildcard(listening))
    return listening.host;
  if (!is_wildcard(own) && !is_loopback(own))
    return own.host;
  for (auto& manager : x.cluster.managers)
    if (manager.node == x.node.id && !is_loopback(manager.address))
      return manager.address.host;
  return host_of_machine(x, listening.host == "::");
}

std::string host_for_ranks(const node_config& x) {
  auto is_local = x.node.roles.manager
                    ? is_loopback(x.node.listen)
                    : std::ranges::all_of(x.worker.managers, [](auto& y) {
                        return is_loopback(y);
                      });
  return is_local && x.node.advertise.host.empty()
           ? "127.0.0.1"
           : announced_host(x, {"0.0.0.0", 0});
}

} // namespace coppice
