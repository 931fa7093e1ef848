// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/api/access.hpp"
#include "gateway/http/message.hpp"
#include "gateway/http/target.hpp"
#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

// The HTTP API as a table of routes. Pure; actors and sockets are elsewhere.

namespace coppice::api {

/// A request of the API, parsed and checked against its route.
struct call {
  /// Parts of the path, by the names in braces.
  std::map<std::string, std::string, std::less<>> path;
  /// Parameters, all of which the route has.
  http::query_list query;
  http::header_list headers;
  std::string body;
  /// See `author_of`.
  std::string by{};
  /// See `role_of`.
  proto::TokenRole role = proto::TOKEN_ROLE_UNKNOWN;
  bool is_http_1_0 = false;
  /// The task whose token the caller has; empty for other callers.
  std::string from_task{};

  /// Returns a parameter of the query, if it is there.
  std::optional<std::string_view> parameter(std::string_view name) const;
};

/// Turns a call into a request to the cluster, and the reply into an answer.
struct question {
  /// @returns `invalid_argument` that says what is wrong with the call.
  result<proto::Request> (*ask)(const call&) = nullptr;
  /// @pre Nothing refuses the request as a whole, unless this is a probe.
  http::response (*answer)(const call&, const proto::Reply&) = nullptr;
  /// Whether this is a probe: it is sent once, and errors are answers.
  bool is_probe = false;
  /// Returns a request that ends the wait of another, so that it is answered,
  /// if the client goes away or the gateway stops. Null if it never waits.
  proto::Request (*recall)(const proto::Request&) = nullptr;
};

/// Reads the object of an action, whose version the header If-Match may name.
struct precondition {
  result<proto::Request> (*ask)(const call&) = nullptr;
  /// Finds the object in a reply that has `Shown`; without a version if it is
  /// gone.
  proto::Shown (*find)(const call&, const proto::Reply&) = nullptr;
};

/// An answer that the gateway gives without asking the cluster.
struct own_answer {
  http::response (*answer)(const call&) = nullptr;
};

class stream;

using stream_ptr = std::unique_ptr<stream>;

/// Makes an answer that comes in parts; see stream.hpp.
struct streaming {
  /// @returns `invalid_argument` that says what is wrong with the call.
  result<stream_ptr> (*open)(const call&) = nullptr;
};

/// Answers from data of the gateway itself.
enum class own_news {
  /// Metrics of the gateway and the cluster.
  metrics,
  /// What it did for each service.
  traffic,
  /// Changes that all who follow the cluster share.
  changes,
};

/// A parameter of a query.
struct parameter {
  std::string_view name;
  /// Whether it may be given more than once.
  bool repeats = false;
};

/// Whether a request has a body.
enum class body_use { none, optional, required };

/// A route of the API.
struct route {
  std::string_view method;
  /// With names in braces: `/v1/tasks/{id}`.
  std::string_view path;
  /// Name in the description and in metrics.
  std::string_view operation;
  std::vector<parameter> parameters;
  body_use body = body_use::none;
  std::variant<question, own_answer, streaming, own_news> serve;
  /// Least role that is needed once there are tokens. `TOKEN_ROLE_UNKNOWN`:
  /// anybody may ask, without a token.
  proto::TokenRole least = proto::VIEWER;
  /// Whether a link of `coppice login` is enough. The cluster checks it again.
  bool takes_links = false;
  precondition object{};
};

/// Returns the whole API.
const std::vector<route>& routes();

/// A request and its route.
struct routed_call {
  const route* what = nullptr;
  call x;
};

/// Finds the route of a request and checks what can be checked without
/// understanding it; first of all, whether the client may ask.
/// @param known See `admit`.
/// @param now_ms Unix time in milliseconds.
/// @returns an answer that refuses the request, if it must not be served. If
///          the tokens are known, *x* is then unchanged.
std::variant<routed_call, http::response>
route_request(http::request&& x, const token_book* known, int64_t now_ms);

} // namespace coppice::api
