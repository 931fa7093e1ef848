// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Internal to upstreams: include this in upstream*.cpp only, since Boost takes
// long to compile.

#include "gateway/http/parser.hpp"
#include "gateway/http/secure_socket.hpp"
#include "gateway/upstream/upstream.hpp"

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core/flat_buffer.hpp>

#include <optional>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace coppice::forward {

class upstream_link;

/// State that the connections share.
struct upstreams::core {
  std::shared_ptr<upstream_link> take_idle(const std::string& address);

  /// @returns False if there are enough idle ones.
  bool put_idle(std::shared_ptr<upstream_link> x);

  void forget(const std::shared_ptr<upstream_link>& x);

  std::shared_ptr<boost::asio::io_context> io;
  upstream_limits limits;
  tls::keyring_ptr keys;
  bool checks_accounts = false;
  std::unordered_set<std::shared_ptr<upstream_link>> all;
  std::chrono::steady_clock::time_point next_sweep{};
  /// By address.
  std::unordered_map<std::string, std::vector<std::shared_ptr<upstream_link>>>
    idle;
};

/// One connection. While it is open, a read is pending. It notices when the
/// other end closes, and also brings the answer.
class upstream_link : public upstream,
                      public std::enable_shared_from_this<upstream_link> {
public:
  using time = std::chrono::steady_clock::time_point;

  upstream_link(std::shared_ptr<upstreams::core> core, std::string address);

  // -- modifiers --------------------------------------------------------------

  void deliver(delivery x, std::shared_ptr<delivery_listener> to);

  void knock(std::chrono::milliseconds patience,
             std::shared_ptr<delivery_listener> to);

  void next() override;

  void send(std::string part, bool last) override;

  void abandon() override;

  void on_deadline();

  // -- properties -------------------------------------------------------------

  const std::string& address() const {
    return address_;
  }

  bool is_to_listener() const {
    return what_.to_listener;
  }

  bool is_late(time now) const {
    return now >= deadline_;
  }

private:
  // -- member types -----------------------------------------------------------

  using error_code = boost::system::error_code;

  enum class phase { fresh, connecting, waiting, body, idle, closed };

  /// State of the body of an upload.
  enum class outflow : uint8_t {
    /// There is none, or all of it was sent.
    done,
    /// The other end has not asked for it yet.
    unasked,
    open,
  };

  /// State of the answer once its head was handed on.
  enum class answer_kind : uint8_t { finite, events, tunnel };

  // -- connecting, see upstream_writing.cpp -----------------------------------

  void connect();

  void connect_to(const boost::asio::ip::tcp::endpoint& where);

  void on_connected(error_code code);

  void on_handshake(result<> outcome);

  // -- writing ----------------------------------------------------------------

  void write();

  void write_rest(size_t done);

  void on_head_written();

  void on_sent(bool last);

  /// Lets the listener send a part. The wait for that has no deadline here.
  void offer_room();

  void renew_deadline() {
    deadline_ = std::chrono::steady_clock::now() + what_.patience;
  }

  // -- reading ----------------------------------------------------------------

  void read();

  void on_read(error_code code, size_t n);

  void on_end(error_code code);

  void parse();

  /// @returns False if more is needed, or the delivery has ended.
  bool parse_head();

  /// @returns False if the delivery has ended, or has become a tunnel.
  bool on_interim();

  void begin_tunnel();

  void begin_body();

  /// Hands on what has arrived through a tunnel.
  void pass_tunnel();

  void parse_whole();

  /// Hands on a part of the body from what has arrived.
  void parse_part();

  void settle();

  // -- the end ----------------------------------------------------------------

  /// Returns how far the failing delivery got.
  delivery_end reach() const;

  void fail(delivery_end end, std::string why);

  /// Closes the connection.
  void close();

  // -- member variables -------------------------------------------------------

  std::shared_ptr<upstreams::core> core_;
  std::string address_;
  http::secure_socket socket_;
  /// The listener has turned out to speak no TLS, and need not.
  bool does_without_tls_ = false;
  boost::asio::ip::tcp::resolver resolver_;
  boost::beast::flat_buffer buffer_;
  /// Size of the head that is being read.
  size_t head_bytes_ = 0;
  std::optional<http::message_parser<false>> parser_;
  delivery what_;
  std::shared_ptr<delivery_listener> listener_;
  delivered answer_;
  /// The part that is being sent, and the line before it if it is a chunk.
  std::string out_;
  std::string chunk_head_;
  outflow outflow_ = outflow::done;
  answer_kind kind_ = answer_kind::finite;
  phase phase_ = phase::fresh;
  time deadline_ = time::max();
  bool only_knocks_ = false;
  bool was_used_ = false;
  bool reading_ = false;
  bool writing_ = false;
  bool sent_ = false;
  /// Whether the listener waits for a part.
  bool wanted_ = false;
  bool ended_ = false;
  /// Whether the listener was told of the head.
  bool streamed_ = false;
};

} // namespace coppice::forward
