// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/http/message.hpp"
#include "gateway/http/server.hpp"
#include "gateway/upstream/head_rules.hpp"
#include "gateway/upstream/route_table.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// Routes a visitor's request to a service, and sets the forwarding headers and
// sticky cookies. No I/O.

namespace coppice::forward {

/// Returns the name in a header Host: in lower case, without port and last dot.
std::string host_name(std::string_view header);

/// Where a request that is not for the gateway itself goes.
struct destination {
  /// An error if the target is malformed.
  result<service_target> target;
  /// Null if the service is unknown.
  service_route_ptr route;

  bool is_public() const {
    return route && route->is_public;
  }
};

/// Finds the service of a request by its host, or else by its path. At the
/// public port, only public services exist.
/// @param routes Null if there are none yet.
/// @param is_api_client Whether the sender may use the API. On `http.listen`,
///                      such a sender reaches the gateway's own paths under any
///                      host name.
/// @returns `nullopt` if it is for no service.
std::optional<destination> find_destination(const http::request& x,
                                            const route_table* routes,
                                            bool is_api_client);

/// Returns the size limits for reading the body of a request to *x*.
/// @param whole_bytes Largest body that the gateway buffers completely.
http::body_plan plan_for(const service_route& x, uint64_t whole_bytes);

/// Adds `X-Forwarded-Host`, `-Proto` and `-Prefix` unless they are present. At
/// the public port, first removes the proxy headers that the client sent.
void add_forwarded(http::request& x, const service_target& to);

/// Returns the instance of *service* that the client's cookie names, if any.
std::optional<uint32_t> sticky_instance(const http::header_list& xs,
                                        std::string_view service);

/// Returns the value of a header Set-Cookie that names *instance*.
/// @param xs The headers of the request, after `add_forwarded`.
std::string sticky_cookie(const http::header_list& xs, std::string_view service,
                          uint32_t instance);

} // namespace coppice::forward
