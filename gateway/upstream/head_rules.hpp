// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/http/message.hpp"
#include "gateway/upstream/route_table.hpp"
#include "runtime/error.hpp"

#include <string>
#include <string_view>

// Which headers are forwarded, and which are not. Pure functions.

namespace coppice::forward {

/// Headers between a forwarder and the listener of a node. Headers of clients
/// and services that begin like these are removed.
inline constexpr std::string_view own_prefix = "coppice-";
inline constexpr std::string_view service_header = "coppice-service";
inline constexpr std::string_view instance_header = "coppice-instance";
inline constexpr std::string_view epoch_header = "coppice-epoch";
inline constexpr std::string_view refused_header = "coppice-refused";
/// The body is an upload: the listener must stream it.
inline constexpr std::string_view upload_header = "coppice-upload";
/// The client would not reconnect, so an event stream is an ordinary answer.
inline constexpr std::string_view finite_header = "coppice-finite";

/// In an answer: the instance is not here.
inline constexpr std::string_view refused_not_here = "not-here";
/// It accepts no requests right now.
inline constexpr std::string_view refused_not_ready = "not-ready";
/// Nobody knows whether it had an effect.
inline constexpr std::string_view refused_unknown = "unknown";
/// The process broke off before it answered.
inline constexpr std::string_view refused_lost = "lost";
/// It did not answer in time.
inline constexpr std::string_view refused_late = "late";

/// Maximum size of the id of a request.
inline constexpr size_t most_id_bytes = 256;

/// Which service a request is for, and what it asks it: `/s/NAME/rest?query`.
struct service_target {
  std::string name;
  /// Path and query as sent; begins with "/".
  std::string rest;
  /// Whether the header Host names the service, and the path has no prefix.
  bool is_by_host = false;
};

/// Removes scheme and host from a target that is a full URL.
std::string_view path_of(std::string_view target);

/// Returns whether *target* is below `/s/`, even if it is a full URL.
bool is_service_target(std::string_view target);

/// Parses a target below `/s/`.
/// @returns `invalid_argument` if it names no service.
result<service_target> parse_service_target(std::string_view target);

/// Returns whether *name*, in lower case, is for one connection only.
bool is_hop_by_hop(std::string_view name);

/// Returns whether *list*, the value of a header Connection, names *name*.
bool is_listed(std::string_view list, std::string_view name);

/// Returns whether the client cannot do without the upgrade that it asks for.
/// Any other is an offer that may be ignored (RFC 9110, 7.8), and Java's client
/// makes one with each request.
bool wants_websocket(const http::request& x);

/// Returns the id that the client gave; empty if there is none.
/// @returns `invalid_argument` if there are several, or it is too long.
result<std::string> client_id(const http::header_list& xs);

/// Returns a new id that is unique and cannot be guessed.
std::string make_id();

/// Where a request goes next.
struct next_hop {
  /// Set for the listener of a node, null for a process.
  const route_place* place = nullptr;
  std::string_view service;
  std::string_view target;
  /// See `client_id`.
  std::string_view id;
  /// Size of the body.
  size_t body_bytes = 0;
  /// Whether to add the sender and that it came this way. The forwarder does
  /// so, and the listener behind it does not.
  bool says_sender = false;
  /// See `finite_header`.
  bool is_finite = false;
};

/// Renders the head of *x* for the next hop: without headers for one connection
/// only, but with id, sender and the wish for a WebSocket. A listener is asked
/// to confirm an upload before it comes. Nothing in it can end a line.
std::string render_forwarded(const http::request& x, const next_hop& to);

} // namespace coppice::forward
