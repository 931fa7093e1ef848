// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/http/message.hpp"
#include "gateway/upstream/delivery_rules.hpp"
#include "tls/keyring.hpp"

#include <boost/asio/io_context.hpp>

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

// Delivers requests to other HTTP servers over persistent connections. All of
// it runs on one thread.

namespace coppice::forward {

/// A request as it is sent.
struct delivery {
  /// HOST:PORT.
  std::string address;
  /// Request line and headers.
  std::string head;
  /// May be empty.
  std::shared_ptr<const std::string> body;
  /// Whether the method is HEAD: the answer has no body.
  bool is_head = false;
  /// Whether to use a new connection: the other end may just be closing an old
  /// one, and then nobody knows what became of the request.
  bool fresh = false;
  /// Time limit until the answer begins, and between its parts.
  std::chrono::milliseconds patience{30'000};
  /// Set if the body follows by `upstream::send`. It needs a *fresh*
  /// connection.
  std::optional<http::upload> streamed{};
  /// Whether it goes to the listener of a node. That confirms an upload with
  /// `100 Continue`, and does not mind idle connections.
  bool to_listener = false;
  /// Whether it asks for a WebSocket: the answer may be 101.
  bool is_upgrade = false;
  /// Whether an event stream counts as endless, and may be silent for any time.
  bool may_be_endless = false;
  /// Whether its client asks again if such a stream is ended early.
  bool reconnects = true;
};

/// The beginning of an answer, without internal and hop-by-hop headers.
struct delivered {
  /// Includes the body if *is_whole* is set. A WebSocket has the status 101,
  /// and is endless.
  http::response head;
  /// Internal header with the reason for a refusal.
  std::string refused;
  /// Whether nothing more will come.
  bool is_whole = false;
  /// Whether only the end of the connection says that it is complete.
  bool ends_with_link = false;
};

/// Why there is no answer.
struct failed_delivery {
  delivery_end end = delivery_end::not_connected;
  /// Whether the connection was an old one: this says nothing of the other end.
  bool was_used = false;
  /// Human-readable reason.
  std::string why;
};

/// Listens to one delivery, on the thread of its `upstreams`.
class delivery_listener {
public:
  virtual ~delivery_listener() = default;

  /// Handles the head. If more will come, `upstream::next` asks for it.
  virtual void on_answer(delivered x) = 0;

  /// @param part Empty only if it is the last.
  virtual void on_part(std::string part, bool last) = 0;

  /// Handles room for one more part of an upload or a WebSocket. The latter has
  /// room for its first part as soon as it is answered.
  virtual void on_room() {
    // nop
  }

  /// Handles a failure, after which nothing more will come.
  virtual void on_failure(failed_delivery x) = 0;
};

/// A delivery that is under way. Useless after the last part or a failure.
class upstream {
public:
  virtual ~upstream() = default;

  /// Asks for the next part.
  virtual void next() = 0;

  /// Sends a part of an upload or a WebSocket.
  /// @param part Empty only if it is the last.
  /// @pre There is room: see `delivery_listener::on_room`.
  virtual void send(std::string part, bool last) = 0;

  /// Closes the connection; the listener hears nothing more.
  virtual void abandon() = 0;
};

using upstream_ptr = std::shared_ptr<upstream>;

/// Limits of the connections.
struct upstream_limits {
  /// Maximum number of idle connections to a process, where each may tie up a
  /// thread, and to the listener of a node.
  size_t idle = 64;
  size_t idle_at_listener = 1'024;
  std::chrono::milliseconds idle_time{30'000};
  std::chrono::milliseconds connect{3'000};
  /// Maximum size of answers that are handed on whole.
  uint64_t whole_bytes = uint64_t{64} * 1024;
  /// Maximum size of the head of an answer.
  uint32_t header_bytes = 64 * 1024;
};

/// The connections to other servers.
class upstreams {
public:
  struct core;

  /// @param keys For TLS to the listeners of nodes; null for none.
  /// @param checks_accounts See `forwarder_options`.
  upstreams(std::shared_ptr<boost::asio::io_context> io,
            upstream_limits limits = {}, tls::keyring_ptr keys = nullptr,
            bool checks_accounts = false);

  ~upstreams();

  upstreams(const upstreams&) = delete;

  upstreams& operator=(const upstreams&) = delete;

  /// Delivers a request. The listener is called later, never from inside this.
  upstream_ptr deliver(delivery x, std::shared_ptr<delivery_listener> to);

  /// Only connects, and closes. The listener gets an empty answer.
  upstream_ptr knock(std::string address, std::chrono::milliseconds patience,
                     std::shared_ptr<delivery_listener> to);

  /// Closes connections that are idle or late; with thousands, up to half a
  /// second later. Call this regularly.
  void sweep();

  /// Closes everything; listeners are not called any more.
  void close();

  /// Returns how many connections are open.
  size_t size() const;

private:
  std::shared_ptr<core> core_;
};

} // namespace coppice::forward
