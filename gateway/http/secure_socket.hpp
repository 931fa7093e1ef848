// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/session.hpp"

#include <boost/asio/basic_stream_socket.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>

#include <array>
#include <functional>
#include <utility>

// Include this in .cpp files and internal headers only, since Boost takes long
// to compile.

namespace coppice::http {

/// A socket with a concrete type of executor: Asio's default executor is
/// type-erased, which costs in each step.
using tcp_socket
  = boost::asio::basic_stream_socket<boost::asio::ip::tcp,
                                     boost::asio::io_context::executor_type>;

/// A socket that reads and writes through TLS once it has a session. Asio's own
/// stream for TLS cannot write without waiting, nor begin without TLS. The
/// socket must not block, and handlers must keep it alive.
class secure_socket : public tcp_socket {
public:
  using error_code = boost::system::error_code;

  using tcp_socket::tcp_socket;

  explicit secure_socket(tcp_socket&& x) : tcp_socket(std::move(x)) {}

  /// Begins TLS. *f* gets the errors of `tls::session::failure`.
  void do_handshake(tls::session x, std::function<void(result<>)> f) {
    tls_ = std::move(x);
    continue_handshake(std::move(f));
  }

  tls::session& session() noexcept {
    return tls_;
  }

  /// Returns `would_block`, an error if the other end has gone, or else
  /// nothing.
  error_code peek() {
    // TLS would take the input from the socket, and a read that waits for it
    // would never wake.
    return code_of(tls_.is_secure() && !is_reading_
                     ? tls_.peek()
                     : tls::session{native_handle()}.peek());
  }

  template <class Buffers>
  size_t write_some(const Buffers& xs, error_code& code) {
    if (!tls_.is_secure())
      return tcp_socket::write_some(xs, code);
    // Copy the buffers together, so that headers and body share one TLS record.
    std::array<char, 16'384> record;
    auto size = boost::asio::buffer_copy(boost::asio::buffer(record), xs);
    size_t n = 0;
    code
      = size > 0 ? code_of(tls_.write(record.data(), size, n)) : error_code{};
    return n;
  }

  template <class Buffers, class Handler>
  void async_write_some(const Buffers& xs, Handler&& f) {
    if (!tls_.is_secure())
      tcp_socket::async_write_some(xs, std::forward<Handler>(f));
    else
      persist(
        wait_write,
        [this, xs](error_code& code) { return write_some(xs, code); },
        std::forward<Handler>(f));
  }

  template <class Handler>
  void async_read_some(boost::asio::mutable_buffer to, Handler&& f) {
    if (!tls_.is_secure()) {
      tcp_socket::async_read_some(to, std::forward<Handler>(f));
      return;
    }
    auto step = [this, to](error_code& code) {
      size_t n = 0;
      code = code_of(tls_.read(to.data(), to.size(), n));
      is_reading_ = code == boost::asio::error::would_block;
      return n;
    };
    persist(wait_read, step, std::forward<Handler>(f));
  }

  void shutdown(shutdown_type what, error_code& code) {
    tls_.send_close_notify();
    tcp_socket::shutdown(what, code);
  }

  void close(error_code& code) {
    tls_ = tls::session{};
    tcp_socket::close(code);
  }

private:
  static error_code code_of(tls::progress x) {
    switch (x) {
      case tls::progress::done:
        return {};
      case tls::progress::closed:
        return boost::asio::error::eof;
      case tls::progress::failed:
        return boost::asio::error::connection_reset;
      default:
        return boost::asio::error::would_block;
    }
  }

  /// Repeats *step* until it need not wait. Calls *f* later, never from here.
  template <class Step, class Handler>
  void persist(wait_type awaited, Step step, Handler f) {
    error_code code;
    auto n = step(code);
    if (code != boost::asio::error::would_block) {
      boost::asio::post(get_executor(),
                        [f = std::move(f), code, n]() mutable { f(code, n); });
      return;
    }
    async_wait(awaited, [this, awaited, step,
                         f = std::move(f)](error_code failed) mutable {
      if (failed || !is_open())
        f(failed ? failed : boost::asio::error::operation_aborted, 0);
      else
        persist(awaited, step, std::move(f));
    });
  }

  void continue_handshake(std::function<void(result<>)> f) {
    auto state = tls_.do_handshake();
    if (state == tls::progress::done) {
      tls_.read_ahead();
      return f(ok());
    }
    if (code_of(state) != boost::asio::error::would_block)
      return f(tls_.failure());
    async_wait(state == tls::progress::wants_read ? wait_read : wait_write,
               [this, f = std::move(f)](error_code failed) mutable {
                 if (failed || !is_open())
                   f(error{ec::unreachable, "the handshake takes too long"});
                 else
                   continue_handshake(std::move(f));
               });
  }

  tls::session tls_;
  /// Whether the last read had to wait.
  bool is_reading_ = false;
};

} // namespace coppice::http
