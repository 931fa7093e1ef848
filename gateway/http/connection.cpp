// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/http/connection.hpp"

#include "gateway/http/problem.hpp"
#include "runtime/os/keep_alive.hpp"
#include "runtime/os/peer_account.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/error.hpp>

#include <algorithm>
#include <array>
#include <ctime>
#include <string_view>

namespace coppice::http {

namespace asio = boost::asio;

namespace {

/// How long input is read and dropped after the last answer. The rest of a body
/// has `server_limits::body`, as long as it makes no pause of *longest_pause*.
constexpr auto dropped_time = std::chrono::milliseconds{2'000};
constexpr auto longest_pause = std::chrono::milliseconds{5'000};

/// Second deadline, for an operation that was between two steps at the first.
constexpr auto second_try = std::chrono::milliseconds{500};

bool is_loopback(const asio::ip::address& x) {
  // A dual-stack socket shows IPv4 peers as ::ffff:a.b.c.d.
  if (x.is_v6() && x.to_v6().is_v4_mapped())
    return asio::ip::make_address_v4(asio::ip::v4_mapped, x.to_v6())
      .is_loopback();
  return x.is_loopback();
}

} // namespace

connection::connection(server_core& core, tcp_socket socket, port_kind port)
  : core_(core),
    socket_(std::move(socket)),
    timer_(core.io),
    input_timer_(core.io),
    guard_timer_(core.io),
    buffer_(core.limits.header_bytes + 2 * read_ahead),
    port_(port) {
  ++core_.connections;
  ++core_.load_at(port_).connections;
}

connection::~connection() {
  release_body();
  --core_.load_at(port_).connections;
  --core_.connections;
}

// -- modifiers ----------------------------------------------------------------

void connection::start() {
  // Answers are small and written whole: waiting for more only delays them.
  error_code ignored;
  socket_.set_option(asio::ip::tcp::no_delay{true}, ignored);
  socket_.non_blocking(true, ignored);
  // A peer that is already gone has no address, and gets no rights.
  auto peer = socket_.remote_endpoint(ignored);
  if (!ignored)
    peer_ = peer.address().to_string();
  auto is_local = !ignored && is_loopback(peer.address());
  from_loopback_ = is_local && port_ != port_kind::visitors;
  if (core_.security.context)
    await_first_byte(is_local);
  else
    read_idle();
}

bool connection::is_from_owner() {
  if (!from_owner_) {
    auto uid = peer_account(socket_.native_handle(), socket_origin::accepted);
    if (uid || uid.error().code != ec::system_failure)
      from_owner_ = is_root_or_self(uid);
  }
  return from_owner_.value_or(false);
}

void connection::turn_away() {
  refuse(503, "overloaded", "too many connections are open already");
}

void connection::drain() {
  switch (phase_) {
    case phase::idle:
      if (takes_another())
        limit(core_.limits.last_request);
      else
        close();
      break;
    case phase::handling:
      if (auto stops = std::exchange(stops_, nullptr))
        stops();
      break;
    case phase::streaming:
      if (auto stops = std::exchange(stops_, nullptr))
        stops();
      if (!endless_)
        break;
      last_part_ = true;
      cut_ = true;
      fail_parts();
      if (!writing_)
        end_stream();
      break;
    case phase::closing:
      if (auto soon = time::clock::now() + dropped_time;
          lingers_until_ > soon) {
        lingers_until_ = soon;
        limit(dropped_time);
      }
      break;
    default: // The current request is answered, and told that it was the last.
      break;
  }
}

void connection::abort() {
  close();
}

// -- deadlines ----------------------------------------------------------------

void connection::limit(std::chrono::milliseconds span) {
  timed_out_ = false;
  deadline_ = std::chrono::steady_clock::now() + span;
  if (deadline_ < looks_at_)
    arm();
}

void connection::no_limit() {
  timed_out_ = false;
  deadline_ = time::max();
}

void connection::arm() {
  looks_at_ = deadline_;
  timer_.expires_at(deadline_);
  timer_.async_wait([self = shared_from_this()](error_code code) {
    if (!code)
      self->on_timer();
  });
}

void connection::on_timer() {
  auto now = std::chrono::steady_clock::now();
  // The timer was reset while this was under way.
  if (looks_at_ > now)
    return;
  looks_at_ = time::max();
  if (deadline_ > now) {
    if (deadline_ != time::max())
      arm();
    return;
  }
  if (timed_out_) {
    close();
    return;
  }
  limit(second_try);
  timed_out_ = true;
  error_code ignored;
  socket_.cancel(ignored);
}

// -- the access log -----------------------------------------------------------

void connection::begin_entry() {
  if (!core_.record || entry_)
    return;
  entry_ = std::make_shared<access_entry>();
  entry_->peer = peer_;
  if (!parser_)
    return;
  entry_->method = parser_->method;
  entry_->target = parser_->target;
  entry_->host = find_header(parser_->headers, "host");
  entry_->forwarded_for = find_header(parser_->headers, "x-forwarded-for");
}

void connection::end_entry(bool is_complete) {
  auto x = std::exchange(entry_, nullptr);
  if (!x || !core_.record)
    return;
  auto now = time::clock::now();
  x->is_complete = is_complete;
  x->took = now - x->began;
  x->release(now);
  core_.record(*x);
}

// -- writing ------------------------------------------------------------------

framing connection::frame(std::optional<uint64_t> size) const {
  // After an early answer, the rest of the body is not worth reading.
  auto stays = keep_alive_ && !core_.stopping && inflow_ == inflow::nothing;
  return {version_, stays, size, std::time(nullptr)};
}

void connection::observe(const response& x) {
  if (entry_)
    entry_->status = x.status;
  if (core_.observe)
    core_.observe(
      {x.operation, x.status, std::chrono::steady_clock::now() - asked_});
}

void connection::write_whole(response x) {
  phase_ = phase::closing;
  observe(x);
  auto how = frame(x.without_body ? x.length : x.body.size());
  // Older clients find the end of the body only by the end of the connection.
  auto stays = how.keep_alive && (how.size || is_chunked(how));
  // Keeps its capacity from answer to answer.
  out_.clear();
  out_ += render_head(x, how);
  if (!is_head_ && !x.without_body && x.status != 204) {
    out_ += x.body;
    if (entry_)
      entry_->bytes = x.body.size();
  }
  // Most answers fit into the socket at once, so there is nothing to wait for.
  error_code code;
  auto n = socket_.write_some(asio::buffer(out_), code);
  if (n == out_.size()) {
    after_answer(stays);
    return;
  }
  // After a failure, this fails again and reports it.
  limit(core_.limits.write);
  asio::async_write(
    socket_, asio::buffer(out_) + n,
    [self = shared_from_this(), stays](error_code failed, size_t) {
      if (failed)
        self->close();
      else
        self->after_answer(stays);
    });
}

void connection::respond(uint64_t number, response x) {
  if (number == number_ && phase_ == phase::handling)
    write_whole(std::move(x));
}

void connection::open(uint64_t number, response head) {
  if (number != number_ || phase_ != phase::handling)
    return;
  phase_ = phase::streaming;
  observe(head);
  stops_ = nullptr;
  probe_while_silent(socket_.native_handle());
  if (head.status == 101)
    inflow_ = inflow::tunnel;
  auto how = frame(head.length);
  chunked_ = is_chunked(how) && inflow_ != inflow::tunnel;
  keep_alive_ = how.keep_alive && (chunked_ || how.size);
  endless_ = head.endless;
  cut_ = core_.stopping && endless_;
  last_part_ = cut_ || is_head_;
  parts_.push_front({render_head(head, how), nullptr});
  if (!writing_)
    write_next_part();
  watch();
}

void connection::send(uint64_t number, std::string part,
                      exchange::listener done) {
  if (number != number_ || phase_ != phase::streaming || last_part_) {
    if (done)
      done(false);
    return;
  }
  if (entry_)
    entry_->bytes += part.size();
  parts_.push_back(
    {chunked_ ? render_chunk(part) : std::move(part), std::move(done)});
  if (!writing_)
    write_next_part();
}

void connection::finish(uint64_t number) {
  if (number != number_ || phase_ != phase::streaming)
    return;
  last_part_ = true;
  if (!writing_)
    write_next_part();
}

void connection::dropped(uint64_t number) {
  if (number != number_)
    return;
  if (phase_ == phase::handling)
    write_whole(problem(500, "internal", "the request was not answered"));
  else if (phase_ == phase::streaming && !last_part_)
    // The body may be incomplete, and must not look complete.
    close();
}

void connection::write_next_part() {
  if (parts_.empty()) {
    if (last_part_)
      return end_stream();
    no_limit();
    // Silent streams keep no large buffers.
    if (out_.capacity() > header_ahead)
      std::string{}.swap(out_);
    return;
  }
  writing_ = true;
  auto next = std::move(parts_.front());
  parts_.pop_front();
  out_ = std::move(next.bytes);
  limit(core_.limits.write);
  asio::async_write(socket_, asio::buffer(out_),
                    [self = shared_from_this(),
                     done = std::move(next.done)](error_code code, size_t) {
                      self->writing_ = false;
                      if (done)
                        done(!code);
                      if (code)
                        self->close();
                      else if (!self->writing_
                               && self->phase_ == phase::streaming)
                        self->write_next_part();
                    });
}

void connection::watch(uint64_t number, std::function<void()> gone) {
  // A closed connection lives on until its last handler has run.
  if (number == number_ && !socket_.is_open())
    return gone();
  if (number != number_ || !is_answering())
    return;
  gone_ = std::move(gone);
  watch();
}

void connection::watch_server(uint64_t number, std::function<void()> stops) {
  if (number != number_ || !is_answering())
    return;
  if (core_.stopping)
    stops();
  else
    stops_ = std::move(stops);
}

void connection::guard(uint64_t number, std::function<bool()> is_allowed) {
  guard_timer_.expires_after(std::chrono::seconds{1});
  guard_timer_.async_wait([weak = weak_from_this(), number,
                           f = std::move(is_allowed)](error_code code) mutable {
    auto self = weak.lock();
    if (code || !self || number != self->number_ || !self->is_answering())
      return;
    if (f())
      self->guard(number, std::move(f));
    else
      self->close();
  });
}

void connection::watch() {
  if (std::exchange(watching_, true))
    return;
  auto then = [self = shared_from_this(), n = number_](error_code code) {
    self->watching_ = false;
    // Whoever reads a tunnel finds its end, after all that came before.
    if (code || !self->is_answering() || self->inflow_ == inflow::tunnel)
      return;
    // This was for an earlier answer.
    if (self->number_ != n) {
      self->watch();
      return;
    }
    code = self->socket_.peek();
    if (code == asio::error::would_block)
      self->watch();
    else if (code)
      self->close();
    // Otherwise the client has sent its next request, and waits for its answer.
  };
  socket_.async_wait(tcp_socket::wait_read, then);
}

void connection::end_stream() {
  phase_ = phase::closing;
  if (cut_) {
    end_entry(false);
    linger();
    return;
  }
  if (!chunked_ || is_head_) {
    after_answer(keep_alive_);
    return;
  }
  out_ = last_chunk;
  limit(core_.limits.write);
  asio::async_write(socket_, asio::buffer(out_),
                    [self = shared_from_this()](error_code code, size_t) {
                      if (code)
                        self->close();
                      else
                        self->after_answer(self->keep_alive_);
                    });
}

void connection::after_answer(bool stays) {
  end_entry(true);
  gone_ = nullptr;
  stops_ = nullptr;
  receiver_ = nullptr;
  // A client that was told to stay may already be sending its next request.
  if (stays && takes_another())
    read_idle();
  else
    linger();
}

void connection::linger() {
  phase_ = phase::closing;
  error_code code;
  socket_.shutdown(tcp_socket::shutdown_send, code);
  if (code) {
    close();
    return;
  }
  // Many clients read no answer before they have sent their whole body.
  auto is_sending
    = parser_ && knows_header_ && !parser_->is_done() && !core_.stopping;
  lingers_until_
    = time::clock::now() + (is_sending ? core_.limits.body : dropped_time);
  parser_.reset();
  release_body();
  drop_input();
}

void connection::drop_input() {
  auto left = std::chrono::ceil<std::chrono::milliseconds>(
    *lingers_until_ - time::clock::now());
  if (left.count() <= 0)
    return close();
  limit(std::min(left, longest_pause));
  if (std::exchange(reads_input_, true))
    return;
  buffer_.clear();
  socket_.async_read_some(
    buffer_.prepare(read_ahead),
    [self = shared_from_this()](error_code code, size_t n) {
      self->on_input(code, n);
    });
}

void connection::close() {
  auto self = shared_from_this();
  phase_ = phase::closing;
  lingers_until_.reset();
  timer_.cancel();
  input_timer_.cancel();
  guard_timer_.cancel();
  error_code ignored;
  socket_.close(ignored);
  end_entry(false);
  fail_parts();
  if (auto got = std::exchange(receiver_, nullptr))
    got({{}, input::state::broken});
  if (auto gone = std::exchange(gone_, nullptr))
    gone();
  core_.open.erase(self);
}

void connection::fail_parts() {
  for (auto& x : std::exchange(parts_, {})) {
    if (x.done)
      x.done(false);
    else if (phase_ == phase::streaming)
      parts_.push_back(std::move(x)); // The head.
  }
}

void connection::release_body() {
  core_.load_at(port_).bodies -= std::exchange(body_bytes_, 0);
}

} // namespace coppice::http
