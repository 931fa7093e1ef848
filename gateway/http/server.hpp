// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/http/message.hpp"
#include "runtime/error.hpp"
#include "tls/keyring.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

namespace coppice::http {

class companion;

/// What clients may do, and how long they may take.
struct server_limits {
  using ms = std::chrono::milliseconds;

  /// Maximum size of request line and headers. More is answered with 431.
  uint32_t header_bytes = 16 * 1024;
  /// Maximum size of one body without a `body_plan`. More is answered with 413.
  uint64_t body_bytes = uint64_t{8} << 20;
  /// Maximum size of all bodies that are being read. More is answered with 503.
  uint64_t bodies_bytes = uint64_t{128} << 20;
  /// Maximum number of connections. More are answered with 503 and closed.
  size_t connections = 1'000;
  /// The same for the public port.
  size_t public_connections = 1'000;
  /// Time for the headers of a request, from its first byte to the last.
  ms header{10'000};
  /// Time for the body of a request, or for each part of an upload.
  ms body{30'000};
  /// Time between two requests of a connection.
  ms idle{60'000};
  /// Time for one more request of an idle connection once the server stops.
  /// That request is answered, and told that it was the last. With 0, the
  /// connection is closed at once, and a client that is just sending a request
  /// does not know whether it arrived.
  ms last_request{500};
  /// Time for a client to accept each part of an answer.
  ms write{30'000};
};

/// How the server takes the body of one request.
struct body_plan {
  /// Maximum size. More is answered with 413.
  uint64_t most = 0;
  /// If set, a body is read whole only up to this size, and only for
  /// `server_limits::body`. Any other reaches the handler as an upload.
  std::optional<uint64_t> streams_above{};
};

/// What the server knows about a request when its answer begins.
struct answered {
  /// `response::operation`; empty if refused before it was known.
  std::string_view operation;
  unsigned status = 0;
  /// Time since the last byte of the request.
  std::chrono::nanoseconds took{};
};

/// Numbers of a server, for metrics.
struct server_counts {
  /// Open now.
  size_t connections = 0;
  uint64_t accepted = 0;
  /// Closed at once because there were too many.
  uint64_t turned_away = 0;
};

/// Where a server listens.
struct server_place {
  std::string host;
  uint16_t port = 0;
};

/// How a server uses TLS, on all its ports.
struct server_security {
  /// Returns the settings for the next connection; null for no TLS.
  std::function<tls::context()> context{};
  /// If set, clients must be nodes that it admits. If not, those on this
  /// machine may always do without TLS.
  tls::keyring_ptr only_nodes{};
  /// Whether anyone may do without TLS.
  bool takes_plain = false;
};

/// Where and how a server serves.
struct server_options {
  /// Address, or a name that is resolved once.
  std::string host = "127.0.0.1";
  /// 0 picks a free one.
  uint16_t port = 0;
  /// Socket that already listens, to use instead of host and port; the server
  /// closes it. -1 for none.
  int socket = -1;
  server_limits limits{};
  /// Called on the server's thread for each answer; must not block.
  std::function<void(const answered&)> observe{};
  /// Second port, served if it can be had; see `request::at_second_port`.
  std::optional<server_place> second{};
  /// Another socket that already listens, and that the server closes; -1 for
  /// none. See `request::at_public_port`. Its connections and bodies are
  /// counted apart, so that they cannot crowd out those of the other ports.
  int public_socket = -1;
  /// Called on the server's thread with the head of each request that has a
  /// body; must not block. With `nullopt`, the limits decide.
  std::function<std::optional<body_plan>(const request&)> plan{};
  /// Runs on the thread of the server until the server has stopped.
  std::shared_ptr<companion> beside{};
  /// Called on the server's thread once for each request, when its answer has
  /// ended or its client is gone; must not block.
  std::function<void(const access_entry&)> record{};
  server_security security{};
};

/// An HTTP/1.1 server with a thread of its own: keep-alive, pipelining, chunked
/// bodies, uploads, tunnels. It answers malformed, oversized and slow requests
/// itself, with problem JSON; everything else is up to the handler.
class server {
public:
  // -- constructors, destructors, and assignment operators --------------------

  /// Listens and serves.
  /// @returns `system_failure` that says why it cannot listen.
  static result<std::unique_ptr<server>> start(server_options options,
                                               handler f);

  /// Stops at once, unless `stop` did.
  ~server();

  server(const server&) = delete;

  server& operator=(const server&) = delete;

  // -- modifiers --------------------------------------------------------------

  /// Finishes open requests like `stop`, but without a time limit. New clients
  /// wait until `resume`, or for another server of the socket. Any thread; does
  /// not block, and has no effect if it is paused or stopped already.
  void pause();

  /// Continues after `pause`. Any thread.
  void resume();

  /// Accepts no more connections, and at most one more request of each idle
  /// one. Requests that have arrived are answered within *grace*; slower ones
  /// and endless bodies are cut off. After that, nothing is open, and the
  /// handler is not called any more. Blocks that long.
  /// @param is_last Whether nobody else has the socket that was handed to this
  ///                server: clients that wait there are then served as well.
  void stop(std::chrono::milliseconds grace, bool is_last = false);

  // -- properties -------------------------------------------------------------

  uint16_t port() const noexcept;

  /// Returns the second port, or why there is none.
  const result<uint16_t>& second_port() const noexcept;

  /// @returns 0 if there is none.
  uint16_t public_port() const noexcept;

  /// Returns whether it is paused and nothing is open.
  bool is_quiet() const noexcept;

  server_counts counts() const noexcept;

private:
  struct impl;

  explicit server(std::unique_ptr<impl> x);

  std::unique_ptr<impl> impl_;
};

} // namespace coppice::http
