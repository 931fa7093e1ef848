// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/http/server.hpp"

#include "gateway/http/blocked_signals.hpp"
#include "gateway/http/companion.hpp"
#include "gateway/http/connection.hpp"
#include "runtime/os/log.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <sys/socket.h>

#include <array>
#include <atomic>
#include <condition_variable>
#include <exception>
#include <mutex>
#include <thread>
#include <utility>

namespace coppice::http {

namespace asio = boost::asio;

using asio::ip::tcp;

namespace {

/// How many connections above the limit are told why; more are just closed.
constexpr size_t refused_at_once = 100;

/// Pause after a failed accept: file descriptors may have run out.
constexpr auto accept_pause = std::chrono::milliseconds{100};

} // namespace

struct server::impl {
  using error_code = boost::system::error_code;

  using acceptor_type
    = asio::basic_socket_acceptor<tcp, asio::io_context::executor_type>;

  /// A socket that clients connect to.
  struct entrance {
    entrance(asio::io_context& io, port_kind x)
      : kind(x),
        acceptor(io),
        timer(io) {}

    void cancel() {
      error_code ignored;
      acceptor.cancel(ignored);
      timer.cancel();
    }

    void close() {
      error_code ignored;
      acceptor.close(ignored);
      timer.cancel();
    }

    port_kind kind;
    /// Closed if the server has no such port.
    acceptor_type acceptor;
    /// Timer for the pause after a failure.
    asio::steady_timer timer;
    /// Whether the acceptor is at work.
    bool accepting = false;
    /// Whether others have the socket, too: clients that wait there outlast
    /// this server.
    bool is_shared = false;
  };

  /// Takes the functions and the companion out of *options*.
  impl(server_options& options, handler f)
    : core(std::make_shared<server_core>()),
      work(core->io.get_executor()),
      first(core->io, port_kind::first),
      second(core->io, port_kind::second),
      visitors(core->io, port_kind::visitors),
      timer(core->io) {
    core->limits = options.limits;
    core->answer = std::move(f);
    core->observe = std::move(options.observe);
    core->plan = std::move(options.plan);
    core->record = std::move(options.record);
    core->security = std::move(options.security);
    beside = std::move(options.beside);
    if (beside)
      beside->begin({core, &core->io});
  }

  std::array<entrance*, 3> entrances() {
    return {&first, &second, &visitors};
  }

  error_code listen(const server_options& x) {
    error_code code;
    if (x.socket >= 0)
      adopt(first, x.socket, code);
    else
      open(first.acceptor, x.host, x.port, code);
    if (!code && x.public_socket >= 0)
      adopt(visitors, x.public_socket, code);
    if (!code && x.public_socket >= 0)
      public_port = visitors.acceptor.local_endpoint(code).port();
    if (!code)
      port = first.acceptor.local_endpoint(code).port();
    return code;
  }

  void listen_too(const server_place& where) {
    error_code code;
    open(second.acceptor, where.host, where.port, code);
    if (!code)
      second_port = second.acceptor.local_endpoint(code).port();
    if (!code)
      return;
    second.close();
    second_port = error{ec::system_failure, code.message()};
  }

  static void adopt(entrance& x, int socket, error_code& code) {
    sockaddr_storage at{};
    socklen_t size = sizeof(at);
    ::getsockname(socket, reinterpret_cast<sockaddr*>(&at), &size);
    x.is_shared = true;
    x.acceptor.assign(at.ss_family == AF_INET6 ? tcp::v6() : tcp::v4(), socket,
                      code);
  }

  void open(acceptor_type& acceptor, const std::string& host, uint16_t wanted,
            error_code& code) {
    tcp::resolver resolver{core->io};
    auto found = resolver.resolve(host, std::to_string(wanted),
                                  tcp::resolver::passive, code);
    if (code)
      return;
    auto where = found.begin()->endpoint();
    acceptor.open(where.protocol(), code);
    if (!code)
      acceptor.set_option(tcp::acceptor::reuse_address{true}, code);
    if (!code)
      acceptor.bind(where, code);
    if (!code)
      acceptor.listen(asio::socket_base::max_listen_connections, code);
  }

  void accept() {
    for (auto* x : entrances())
      if (x->acceptor.is_open())
        accept(*x);
  }

  void accept(entrance& x) {
    if (std::exchange(x.accepting, true))
      return;
    x.acceptor.async_accept([this, &x](error_code code, tcp_socket socket) {
      x.accepting = false;
      // If it came just before the server stopped, nobody else takes it, and
      // its client is connected already.
      if (!code && core->answer)
        admit(std::move(socket), x);
      if (core->stopping || !x.acceptor.is_open())
        return;
      if (!code || code == asio::error::operation_aborted) {
        accept(x);
        return;
      }
      x.timer.expires_after(accept_pause);
      x.timer.async_wait([this, &x](error_code stopped) {
        if (!stopped && !core->stopping && x.acceptor.is_open())
          accept(x);
      });
    });
  }

  void admit(tcp_socket socket, const entrance& by) {
    ++core->accepted;
    auto n = core->load_at(by.kind).connections;
    auto most = by.kind == port_kind::visitors ? core->limits.public_connections
                                               : core->limits.connections;
    auto is_full = n >= most;
    if (is_full)
      ++core->turned_away;
    if (n >= most + refused_at_once)
      return;
    auto x = std::make_shared<connection>(*core, std::move(socket), by.kind);
    core->open.insert(x);
    if (is_full)
      x->turn_away();
    else
      x->start();
  }

  void run() {
    for (;;) {
      try {
        core->io.run();
        return;
      } catch (const std::exception& x) {
        // The request that caused it is not answered; the others go on.
        log::error(
          "the HTTP server dropped a request after an error, and continues: {}",
          x.what());
      }
    }
  }

  void drain(bool is_last) {
    core->stopping = true;
    if (beside)
      beside->drain();
    for (auto* x : entrances()) {
      if (x->acceptor.is_open() && (!x->is_shared || is_last))
        take_waiting(*x);
      x->close();
    }
    finish_connections();
    // Goes after any connection that was accepted just now.
    asio::post(core->io, [this] { look_whether_empty(); });
  }

  /// Accepts clients that have already connected.
  void take_waiting(entrance& x) {
    error_code code;
    x.acceptor.non_blocking(true, code);
    while (!code) {
      tcp_socket socket{core->io};
      x.acceptor.accept(socket, code);
      if (!code)
        admit(std::move(socket), x);
    }
  }

  void pause() {
    if (core->stopping || !first.acceptor.is_open())
      return;
    core->stopping = true;
    for (auto* x : entrances())
      x->cancel();
    finish_connections();
    asio::post(core->io, [this] { paused = core->stopping; });
  }

  void resume() {
    if (!core->stopping || !first.acceptor.is_open())
      return;
    core->stopping = false;
    paused = false;
    accept();
  }

  void finish_connections() {
    // A copy, since connections leave the set while they are told.
    auto all = core->open;
    for (auto& x : all)
      x->drain();
  }

  void look_whether_empty() {
    if (core->open.empty()) {
      std::lock_guard guard{mutex};
      empty = true;
      changed.notify_all();
      return;
    }
    timer.expires_after(std::chrono::milliseconds{5});
    timer.async_wait([this](error_code) { look_whether_empty(); });
  }

  void stop(std::chrono::milliseconds grace, bool is_last) {
    if (!thread.joinable())
      return;
    asio::post(core->io, [this, is_last] { drain(is_last); });
    {
      std::unique_lock guard{mutex};
      changed.wait_for(guard, grace, [this] { return empty; });
    }
    core->io.stop();
    thread.join();
    // Cuts off what is left, and tells whoever is answering it.
    auto all = core->open;
    for (auto& x : all)
      x->abort();
    all.clear();
    timer.cancel();
    for (auto* x : entrances())
      x->close();
    if (beside)
      beside->end();
    core->answer = nullptr;
    core->plan = nullptr;
    core->record = nullptr;
    core->io.restart();
    core->io.poll();
  }

  std::shared_ptr<server_core> core;
  std::shared_ptr<companion> beside;
  /// Keeps the thread running while the server is paused and has nothing to do.
  asio::executor_work_guard<asio::io_context::executor_type> work;
  entrance first;
  entrance second;
  entrance visitors;
  result<uint16_t> second_port = error{ec::not_found, "there is none"};
  asio::steady_timer timer;
  /// Whether new clients wait, and all that were accepted earlier are known.
  std::atomic<bool> paused = false;
  uint16_t port = 0;
  uint16_t public_port = 0;
  std::thread thread;
  std::mutex mutex;
  std::condition_variable changed;
  bool empty = false;
};

result<std::unique_ptr<server>> server::start(server_options options,
                                              handler f) {
  auto x = std::make_unique<impl>(options, std::move(f));
  if (auto code = x->listen(options)) {
    if (x->beside)
      x->beside->end();
    return error{ec::system_failure, code.message()};
  }
  if (options.second)
    x->listen_too(*options.second);
  x->accept();
  blocked_signals guard;
  x->thread = std::thread{[self = x.get()] { self->run(); }};
  return std::unique_ptr<server>{new server{std::move(x)}};
}

server::server(std::unique_ptr<impl> x) : impl_(std::move(x)) {
  // nop
}

server::~server() {
  stop(std::chrono::milliseconds{0});
}

void server::pause() {
  asio::post(impl_->core->io, [x = impl_.get()] { x->pause(); });
}

void server::resume() {
  asio::post(impl_->core->io, [x = impl_.get()] { x->resume(); });
}

void server::stop(std::chrono::milliseconds grace, bool is_last) {
  impl_->stop(grace, is_last);
}

uint16_t server::port() const noexcept {
  return impl_->port;
}

const result<uint16_t>& server::second_port() const noexcept {
  return impl_->second_port;
}

uint16_t server::public_port() const noexcept {
  return impl_->public_port;
}

bool server::is_quiet() const noexcept {
  return impl_->paused && impl_->core->connections == 0;
}

server_counts server::counts() const noexcept {
  auto& x = *impl_->core;
  return {x.connections, x.accepted, x.turned_away};
}

} // namespace coppice::http
