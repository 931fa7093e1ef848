// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/api/stream.hpp"

#include <caf/test/unit_test.hpp>

namespace coppice::test::route_calls {

/// Returns an HTTP request for a test to route.
inline http::request make(std::string method, std::string target,
                          std::string body = {},
                          http::header_list headers = {}) {
  headers.emplace_back("host", "localhost:7480");
  if (!body.empty())
    headers.emplace_back("content-type", "application/json");
  return {std::move(method), std::move(target), std::move(headers),
          std::move(body), true};
}

/// Routes a request on a gateway that has no API tokens configured.
inline auto route(http::request x) {
  static const api::token_book none;
  return api::route_request(std::move(x), &none, 0);
}

/// Returns the error response for a request that routing must reject.
inline http::response refusal(http::request x) {
  auto routed = route(std::move(x));
  auto* refused = std::get_if<http::response>(&routed);
  CAF_REQUIRE(refused);
  return *refused;
}

/// Returns the HTTP status if routing rejects the request, and 0 otherwise.
inline unsigned status(http::request x) {
  auto routed = route(std::move(x));
  auto* refused = std::get_if<http::response>(&routed);
  return refused ? refused->status : 0;
}

/// Returns the cluster request that an HTTP request is translated to.
inline result<proto::Request> ask(http::request x) {
  auto routed = route(std::move(x));
  auto* call = std::get_if<api::routed_call>(&routed);
  CAF_REQUIRE(call);
  if (auto* how = std::get_if<api::question>(&call->what->serve))
    return how->ask(call->x);
  auto stream = std::get<api::streaming>(call->what->serve).open(call->x);
  if (!stream)
    return stream.error();
  return stream.value()->next();
}

/// Returns the HTTP response to *x* if the cluster replies with *reply*.
inline http::response answer(http::request x, const proto::Reply& reply) {
  auto routed = route(std::move(x));
  auto* call = std::get_if<api::routed_call>(&routed);
  CAF_REQUIRE(call);
  if (auto* how = std::get_if<api::question>(&call->what->serve))
    return how->answer(call->x, reply);
  auto stream = std::get<api::streaming>(call->what->serve).open(call->x);
  CAF_REQUIRE(stream);
  auto step = stream.value()->on_reply(reply);
  CAF_REQUIRE(step.head && step.ends);
  return *step.head;
}

inline bool contains(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

/// Returns the stream that answers a valid request.
inline api::stream_ptr stream_for(http::request x) {
  auto call = std::get<api::routed_call>(route(std::move(x)));
  auto stream = std::get<api::streaming>(call.what->serve).open(call.x);
  CAF_REQUIRE(stream);
  return std::move(stream.value());
}

} // namespace coppice::test::route_calls
