// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/service.pb.h"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

// Where the requests to services go. Pure.

namespace coppice::forward {

/// One place of a service.
struct route_place {
  uint32_t instance = 0;
  /// Unique among the places of an instance.
  uint64_t epoch = 0;
  std::string node;
  /// HOST:PORT of the listener of its node.
  std::string address;
  /// Whether it accepts requests.
  bool ready = false;

  friend bool operator==(const route_place&, const route_place&) = default;
};

/// Enough for thousands of long polls, and few enough that a service that hangs
/// leaves most connections of a gateway to the others.
inline constexpr size_t default_max_pending = 4'096;

/// What a forwarder must know about a service, with defaults filled in.
struct service_route {
  using ms = std::chrono::milliseconds;

  std::string name;
  bool is_native = false;
  /// See ServiceSpec.
  bool idempotent = false;
  bool held_on_disk = false;
  ms request_timeout{30'000};
  size_t hold_requests = 1'000;
  uint64_t hold_bytes = uint64_t{64} << 20;
  ms hold{30'000};
  bool is_public = false;
  bool sticky = false;
  bool without_port = false;
  /// See ServiceRow.
  bool stopped = false;
  size_t max_pending = default_max_pending;
  /// 0: the limit of the gateway's API.
  uint64_t max_body = 0;
  std::vector<route_place> places;
};

using service_route_ptr = std::shared_ptr<const service_route>;

/// Where the routes come from.
enum class route_source : uint8_t {
  manager,
  /// What an earlier start knew.
  last_start,
};

/// The routes of all services; immutable.
class route_table {
public:
  route_table() = default;

  /// Accepts whatever a cluster says: numbers that make no sense are replaced
  /// by the defaults, and places that cannot be reached are not ready.
  /// @param down Nodes that are down, with the incarnation of their last start:
  ///             places up to that one cannot be reached.
  explicit route_table(const proto::ServicesReply& x,
                       const std::map<std::string, uint64_t>& down = {},
                       route_source source = route_source::manager);

  /// @returns nullptr if there is no such service.
  service_route_ptr find(std::string_view name) const;

  /// @param host In lower case, without a port.
  /// @returns nullptr if no service has it; the oldest if several do.
  service_route_ptr find_host(std::string_view host) const;

  std::vector<std::string> hosts() const {
    std::vector<std::string> out;
    for (auto& [host, route] : hosts_)
      out.push_back(host);
    return out;
  }

  bool has_hosts() const noexcept {
    return !hosts_.empty();
  }

  size_t size() const noexcept {
    return services_.size();
  }

  /// Returns whether it has all services. An earlier start may have known
  /// fewer.
  bool is_complete() const noexcept {
    return source_ == route_source::manager;
  }

private:
  std::map<std::string, service_route_ptr, std::less<>> services_;

  std::map<std::string, service_route_ptr, std::less<>> hosts_;

  route_source source_ = route_source::manager;
};

using route_table_ptr = std::shared_ptr<const route_table>;

} // namespace coppice::forward
