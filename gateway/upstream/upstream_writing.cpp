// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The connecting and sending half of `upstream_link`.

#include "gateway/http/wire.hpp"
#include "gateway/upstream/upstream_link.hpp"
#include "runtime/os/peer_account.hpp"
#include "runtime/text/strings.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/asio/write.hpp>

#include <algorithm>
#include <array>

namespace coppice::forward {

namespace asio = boost::asio;

using asio::ip::tcp;

namespace {

struct host_and_port {
  std::string host;
  std::string port;
};

host_and_port split_host_and_port(const std::string& x) {
  auto colon = x.rfind(':');
  if (colon == std::string::npos)
    return {x, {}};
  auto host = x.substr(0, colon);
  if (host.size() > 1 && host.front() == '[' && host.back() == ']')
    host = host.substr(1, host.size() - 2);
  return {host, x.substr(colon + 1)};
}

std::optional<tcp::endpoint> as_endpoint(const host_and_port& x) {
  boost::system::error_code code;
  auto host = asio::ip::make_address(x.host, code);
  auto port = parse_number<uint16_t>(x.port);
  if (code || !port)
    return std::nullopt;
  return tcp::endpoint{host, *port};
}

} // namespace

// -- connecting ---------------------------------------------------------------

void upstream_link::connect() {
  phase_ = phase::connecting;
  deadline_ = std::chrono::steady_clock::now()
              + std::min(core_->limits.connect, what_.patience);
  auto where = split_host_and_port(address_);
  if (auto endpoint = as_endpoint(where)) {
    connect_to(*endpoint);
    return;
  }
  resolver_.async_resolve(
    where.host, where.port,
    [self = shared_from_this()](error_code code, auto found) {
      if (self->phase_ != phase::connecting)
        return;
      if (code || found.empty())
        self->fail(delivery_end::not_connected, code.message());
      else
        self->connect_to(found.begin()->endpoint());
    });
}

void upstream_link::connect_to(const tcp::endpoint& where) {
  socket_.async_connect(where, [self = shared_from_this()](error_code code) {
    if (self->phase_ == phase::connecting)
      self->on_connected(code);
  });
}

void upstream_link::on_connected(error_code code) {
  if (code) {
    fail(delivery_end::not_connected, code.message());
    return;
  }
  if (only_knocks_) {
    auto to = std::exchange(listener_, nullptr);
    close();
    if (to)
      to->on_answer({{204, {}, {}, {}}, {}, true});
    return;
  }
  error_code ignored;
  socket_.set_option(tcp::no_delay{true}, ignored);
  socket_.non_blocking(true, ignored);
  auto& keys = core_->keys;
  if (keys && what_.to_listener && !does_without_tls_) {
    socket_.do_handshake({keys->get()->for_cluster, socket_.native_handle(),
                          tls::service_protocol},
                         [self = shared_from_this()](auto x) {
                           self->on_handshake(std::move(x));
                         });
    return;
  }
  if (what_.to_listener && core_->checks_accounts)
    if (auto okay = check_dialled_account(socket_.native_handle()); !okay)
      return fail(delivery_end::not_connected, okay.error().message);
  read();
  write();
}

void upstream_link::on_handshake(result<> outcome) {
  if (phase_ != phase::connecting)
    return;
  if (outcome)
    outcome = core_->keys->admit(socket_.session(), tls::service_protocol);
  if (outcome) {
    read();
    write();
    return;
  }
  auto& why = outcome.error();
  if (why.code == ec::conflict && core_->keys->takes_plain()) {
    error_code ignored;
    socket_.close(ignored);
    does_without_tls_ = true;
    return connect();
  }
  if (why.code != ec::unreachable)
    tls::complain("cannot reach the services at " + address_ + ": "
                  + why.message);
  fail(delivery_end::not_connected, why.message);
}

// -- writing ------------------------------------------------------------------

void upstream_link::write() {
  phase_ = phase::waiting;
  renew_deadline();
  auto body = what_.body ? asio::buffer(*what_.body) : asio::const_buffer{};
  std::array<asio::const_buffer, 2> all{asio::buffer(what_.head), body};
  // Most requests fit into the socket at once, so there is nothing to wait for.
  error_code code;
  auto n = socket_.write_some(all, code);
  sent_ = n > 0;
  if (n < asio::buffer_size(all))
    // After a failure, this fails again and reports it.
    write_rest(n);
  else
    on_head_written();
}

void upstream_link::write_rest(size_t done) {
  auto head = std::min(done, what_.head.size());
  auto body = what_.body ? asio::buffer(*what_.body) : asio::const_buffer{};
  std::array<asio::const_buffer, 2> rest{asio::buffer(what_.head) + head,
                                         body + (done - head)};
  writing_ = true;
  // Keeps the body, even if the delivery is given up meanwhile.
  asio::async_write(
    socket_, rest,
    [self = shared_from_this(), kept = what_.body](error_code code, size_t n) {
      self->writing_ = false;
      self->sent_ = self->sent_ || n > 0;
      if (code && self->phase_ == phase::waiting && !self->sent_)
        self->fail(delivery_end::nothing_sent, code.message());
      else if (!code)
        self->on_head_written();
      // Otherwise the read finds the failure, and perhaps an answer.
    });
}

void upstream_link::on_head_written() {
  if (outflow_ == outflow::unasked && !what_.to_listener) {
    outflow_ = outflow::open;
    offer_room();
  }
}

void upstream_link::send(std::string part, bool last) {
  if (phase_ != phase::waiting && phase_ != phase::body)
    return;
  out_ = std::move(part);
  auto is_chunked = what_.streamed && !what_.streamed->length;
  auto is_chunk = is_chunked && !out_.empty();
  chunk_head_ = is_chunk ? http::render_chunk_head(out_.size()) : "";
  // The first part may be large, so it is not copied.
  std::array<asio::const_buffer, 4> all{
    asio::buffer(chunk_head_), asio::buffer(out_),
    asio::buffer(http::chunk_end, is_chunk ? http::chunk_end.size() : 0),
    asio::buffer(http::last_chunk,
                 is_chunked && last ? http::last_chunk.size() : 0)};
  if (phase_ == phase::waiting || kind_ == answer_kind::tunnel)
    renew_deadline();
  writing_ = true;
  asio::async_write(socket_, all,
                    [self = shared_from_this(), last](error_code code, size_t) {
                      self->writing_ = false;
                      std::string{}.swap(self->out_);
                      // The read finds a failure, and perhaps an early answer.
                      if (!code)
                        self->on_sent(last);
                    });
}

void upstream_link::on_sent(bool last) {
  // An answer that has begun may wait for the rest of the upload.
  if (deadline_ != time::max())
    renew_deadline();
  if (last)
    outflow_ = outflow::done;
  else
    offer_room();
}

void upstream_link::offer_room() {
  if (phase_ == phase::waiting || kind_ == answer_kind::tunnel)
    deadline_ = time::max();
  if (auto to = listener_)
    to->on_room();
}

} // namespace coppice::forward
