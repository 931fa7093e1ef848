// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Internal to the server: include this in its .cpp files only, since Boost
// takes long to compile.

#include "gateway/http/access_entry.hpp"
#include "gateway/http/parser.hpp"
#include "gateway/http/secure_socket.hpp"
#include "gateway/http/server.hpp"
#include "gateway/http/wire.hpp"

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>

namespace coppice::http {

class connection;

/// The port that a connection came to.
enum class port_kind : uint8_t { first, second, visitors };

/// What counts against the limits of a server.
struct server_load {
  size_t connections = 0;
  /// Size of all bodies of requests that are being read or answered.
  uint64_t bodies = 0;
};

/// State that the connections of a server share. Used on its thread only,
/// except for the counters and to post to *io*.
struct server_core : std::enable_shared_from_this<server_core> {
  server_load& load_at(port_kind x) {
    return x == port_kind::visitors ? public_load : load;
  }

  server_limits limits;
  handler answer;
  std::function<void(const answered&)> observe;
  std::function<std::optional<body_plan>(const request&)> plan;
  std::function<void(const access_entry&)> record;
  server_security security;
  server_load load;
  server_load public_load;
  bool stopping = false;
  std::atomic<size_t> connections = 0;
  std::atomic<uint64_t> accepted = 0;
  std::atomic<uint64_t> turned_away = 0;
  /// Declared after the counters, which connections that end with it still use.
  boost::asio::io_context io{1};
  std::unordered_set<std::shared_ptr<connection>> open;
};

/// Maximum that is read of a body at once, and buffered of pipelined requests;
/// the rest waits in the socket.
inline constexpr size_t read_ahead = size_t{64} * 1024;

/// How much is read of headers at once, and the buffer of an idle connection.
inline constexpr size_t header_ahead = size_t{4} * 1024;

inline constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";

/// One connection: reads a request, gets it answered, reads the next. Pipelined
/// requests wait in the socket meanwhile, so answers keep their order.
class connection : public std::enable_shared_from_this<connection> {
public:
  // -- constructors, destructors, and assignment operators --------------------

  connection(server_core& core, tcp_socket socket, port_kind port);

  ~connection();

  connection(const connection&) = delete;

  connection& operator=(const connection&) = delete;

  // -- modifiers --------------------------------------------------------------

  void start();

  /// Answers 503 and closes.
  void turn_away();

  /// Prepares for the end of the server: accepts at most one more request, and
  /// cuts off an endless body.
  void drain();

  /// Closes at once.
  void abort();

  /// See `exchange::is_from_owner`.
  bool is_from_owner();

  // -- modifiers: the answer to request *number* ------------------------------

  void respond(uint64_t number, response x);

  void open(uint64_t number, response head);

  void send(uint64_t number, std::string part, exchange::listener done);

  void finish(uint64_t number);

  void receive(uint64_t number, exchange::receiver got);

  void watch(uint64_t number, std::function<void()> gone);

  void watch_server(uint64_t number, std::function<void()> stops);

  void guard(uint64_t number, std::function<bool()> is_allowed);

  /// Handles the loss of the exchange: nobody is left to answer.
  void dropped(uint64_t number);

private:
  // -- member types -----------------------------------------------------------

  using error_code = boost::system::error_code;

  using time = std::chrono::steady_clock::time_point;

  enum class phase { idle, reading, handling, streaming, closing };

  /// What `receive` reads.
  enum class inflow : uint8_t { nothing, upload, tunnel };

  struct outgoing {
    std::string bytes;
    exchange::listener done;
  };

  // -- deadlines --------------------------------------------------------------

  /// Cancels what the socket does from here on if it takes longer than *span*.
  void limit(std::chrono::milliseconds span);

  void no_limit();

  /// Sets the timer to the deadline.
  void arm();

  void on_timer();

  // -- TLS, see connection_tls.cpp --------------------------------------------

  /// Waits for the first byte, which tells whether the client speaks TLS.
  void await_first_byte(bool is_local);

  void on_first_byte(bool is_local);

  void on_handshake(result<> outcome);

  // -- reading ----------------------------------------------------------------

  void read_idle();

  /// Returns whether it may wait for another request.
  bool takes_another() const {
    return !core_.stopping || core_.limits.last_request.count() > 0;
  }

  void read();

  void on_read(error_code code, size_t n);

  void begin_request();

  /// Extracts the request from the buffer, or reads more.
  void parse();

  /// @returns False if it is refused or handled, or the client waits for `100
  ///          Continue`.
  bool on_header();

  /// Decides how to take the body.
  /// @returns False if it is refused or handled.
  bool plan_body();

  /// Returns whether the body is too large or too slow to be read whole.
  bool must_stream() const;

  /// Moves the head out of the parser.
  request take_head();

  /// @returns False if all bodies of the server are too large together.
  bool count_body();

  void handle();

  /// Answers with a problem and closes.
  void refuse(unsigned status, std::string_view code, std::string_view detail);

  void on_read_error(error_code code);

  // -- uploads and tunnels, see connection_input.cpp --------------------------

  /// Returns whether the handler has a request, and its answer has not ended.
  bool is_answering() const {
    return phase_ == phase::handling || phase_ == phase::streaming;
  }

  /// Tells a client that waits for it to send its body.
  /// @returns False if the connection is useless afterwards.
  bool invite_body();

  /// Hands the receiver what has arrived, or reads more.
  void pass_input();

  void pass_upload();

  void read_input();

  void on_input(error_code code, size_t n);

  /// Ends an upload or a tunnel that cannot go on, and answers if it still can.
  void break_input(error_code code);

  // -- the access log ---------------------------------------------------------

  /// Begins `entry_` with what is known of the request, if entries are wanted.
  void begin_entry();

  /// Hands `entry_` over, if there is one.
  void end_entry(bool is_complete);

  // -- writing ----------------------------------------------------------------

  framing frame(std::optional<uint64_t> size) const;

  void observe(const response& x);

  /// Writes one answer as a whole.
  void write_whole(response x);

  void write_next_part();

  /// Notices if the client hangs up while an answer is awaited or sent.
  void watch();

  void end_stream();

  /// Continues after an answer: reads the next request, or closes.
  void after_answer(bool stays);

  /// Closes so that the client can read what was written: whatever it still
  /// sends is read and dropped for a while.
  void linger();

  void drop_input();

  void close();

  void fail_parts();

  void release_body();

  // -- member variables -------------------------------------------------------

  server_core& core_;
  secure_socket socket_;
  boost::asio::steady_timer timer_;
  /// Deadline of the socket. It changes several times with each request, so the
  /// timer is only reset if it would fire too late.
  time deadline_ = time::max();
  /// When the timer fires.
  time looks_at_ = time::max();
  /// Limits the wait for a part of an upload, while an answer may be written.
  boost::asio::steady_timer input_timer_;
  /// See `exchange::guard`.
  boost::asio::steady_timer guard_timer_;
  /// Set once it lingers.
  std::optional<time> lingers_until_;
  boost::beast::flat_buffer buffer_;
  std::optional<message_parser<true>> parser_;
  body_plan plan_;
  exchange::receiver receiver_;
  inflow inflow_ = inflow::nothing;
  /// Size of the next read of an upload or tunnel; small while little comes.
  size_t input_ahead_ = header_ahead;
  /// Whether such a read is pending.
  bool reads_input_ = false;
  /// Whether the client waits for `100 Continue`.
  bool expects_ = false;
  phase phase_ = phase::idle;
  /// Number of the current request; late answers to others are ignored.
  uint64_t number_ = 0;
  uint64_t body_bytes_ = 0;
  size_t header_bytes_ = 0;
  /// Address of the client.
  std::string peer_;
  /// Called if the client goes away.
  std::function<void()> gone_;
  /// Called if the server stops while the request is handled.
  std::function<void()> stops_;
  bool watching_ = false;
  unsigned version_ = 11;
  /// Whether the header was checked.
  bool knows_header_ = false;
  bool keep_alive_ = true;
  bool from_loopback_ = false;
  /// Absent until the kernel has been asked.
  std::optional<bool> from_owner_;
  const port_kind port_;
  bool is_head_ = false;
  bool chunked_ = false;
  bool writing_ = false;
  bool timed_out_ = false;
  bool last_part_ = false;
  /// See `response::endless`.
  bool endless_ = false;
  /// Whether the body is incomplete, and must not look complete.
  bool cut_ = false;
  time asked_;
  /// Null between requests, and without `server_core::record`.
  std::shared_ptr<access_entry> entry_;
  /// Bytes that are being written.
  std::string out_;
  std::deque<outgoing> parts_;
};

/// Returns the exchange for request *number* of *x*, for use on any thread.
exchange_ptr make_exchange(std::shared_ptr<server_core> core,
                           std::weak_ptr<connection> x, uint64_t number);

} // namespace coppice::http
