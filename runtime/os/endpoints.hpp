// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "runtime/os/unique_fd.hpp"

#include <sys/socket.h>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// An IP address and a port.
struct endpoint {
  const sockaddr* get() const {
    return reinterpret_cast<const sockaddr*>(&address);
  }

  /// Returns the numeric IP address.
  std::string host() const;

  /// Returns whether other machines can use it: it is neither loopback nor
  /// tied to an interface.
  bool is_shareable() const;

  sockaddr_storage address{};
  socklen_t size = 0;
};

using endpoints = std::vector<endpoint>;

/// Resolves a host name to its addresses.
/// @param patience Timeout for the lookup. Without one, the system's applies.
/// @returns `ec::unreachable` with the resolver's reason.
result<endpoints> resolve_host(const std::string& host, uint16_t port,
                               std::optional<std::chrono::milliseconds> patience
                               = {});

/// The outcome of `connect_to_any`.
struct tcp_connection {
  /// A non-blocking socket; invalid after a failure.
  unique_fd socket;
  endpoint peer;
  /// An `errno` value; `ECONNREFUSED` only if all addresses have refused.
  int failure = 0;
};

/// Connects to the first address in *xs* that answers. An unresponsive address
/// delays the next one only briefly, as in RFC 8305.
tcp_connection connect_to_any(const endpoints& xs,
                              std::chrono::steady_clock::time_point deadline);

/// Returns the address from which this machine would reach *x*. Sends nothing.
std::optional<endpoint> source_for(const endpoint& x);

/// Returns the shareable addresses of this machine, those of IPv4 first.
endpoints own_endpoints();

/// Returns the name of the interface that has one of *xs*; empty if none has.
std::string interface_of(const endpoints& xs);

/// Returns the addresses of *host*; none if the lookup fails or takes long.
endpoints addresses_of(const std::string& host, uint16_t port = 0);

/// Returns whether *name* resolves to an address of *host* that other machines
/// can use.
bool resolves_to(const std::string& name, const std::string& host);

std::string own_host_name();

/// Returns whether *devices* has an RDMA device that is not for Ethernet.
bool has_infiniband(const std::filesystem::path& devices
                    = "/sys/class/infiniband");

} // namespace coppice
