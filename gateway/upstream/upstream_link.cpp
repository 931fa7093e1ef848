// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/upstream/upstream_link.hpp"

#include "gateway/upstream/head_rules.hpp"
#include "runtime/os/keep_alive.hpp"
#include "runtime/text/strings.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/beast/http/error.hpp>

#include <algorithm>
#include <limits>

namespace coppice::forward {

namespace asio = boost::asio;
namespace beast = boost::beast;

namespace {

constexpr size_t read_bytes = size_t{16} * 1024;

/// Maximum size of a part of a body.
constexpr size_t part_bytes = size_t{64} * 1024;

/// Takes the head of an answer, without headers for this connection only.
delivered take_head(http::header_list& from) {
  delivered x;
  std::string connection;
  for (auto& [key, value] : from)
    if (equals_ignoring_case(key, "connection"))
      connection.append(",").append(value);
  x.head.headers.reserve(from.size());
  for (auto& field : from) {
    auto name = to_lower(field.first);
    if (name == refused_header)
      x.refused = field.second;
    if (name == "content-length" || name.starts_with(own_prefix)
        || is_hop_by_hop(name)
        || (!connection.empty() && is_listed(connection, name)))
      continue;
    x.head.dated = x.head.dated || name == "date";
    // Clients of event streams reconnect, and say what they have seen.
    constexpr std::string_view events = "text/event-stream";
    std::string_view value = field.second;
    if (name == "content-type"
        && equals_ignoring_case(value.substr(0, events.size()), events))
      x.head.endless = true;
    x.head.headers.push_back(std::move(field));
  }
  return x;
}

} // namespace

upstream_link::upstream_link(std::shared_ptr<upstreams::core> core,
                             std::string address)
  : core_(std::move(core)),
    address_(std::move(address)),
    socket_(*core_->io),
    resolver_(*core_->io),
    buffer_(core_->limits.header_bytes + read_bytes) {
  // nop
}

// -- modifiers ----------------------------------------------------------------

void upstream_link::deliver(delivery x, std::shared_ptr<delivery_listener> to) {
  what_ = std::move(x);
  listener_ = std::move(to);
  answer_ = {};
  parser_.reset();
  sent_ = false;
  wanted_ = false;
  streamed_ = false;
  kind_ = answer_kind::finite;
  outflow_ = what_.streamed ? outflow::unasked : outflow::done;
  if (phase_ == phase::fresh) {
    connect();
    return;
  }
  was_used_ = true;
  // This never calls the listener, since the caller has no handle yet.
  write();
}

void upstream_link::knock(std::chrono::milliseconds patience,
                          std::shared_ptr<delivery_listener> to) {
  only_knocks_ = true;
  what_.patience = patience;
  listener_ = std::move(to);
  connect();
}

void upstream_link::next() {
  if (phase_ != phase::body)
    return;
  wanted_ = true;
  if (kind_ == answer_kind::finite)
    renew_deadline();
  // Posted, so that a fast sender does not nest calls.
  asio::post(*core_->io, [self = shared_from_this()] {
    if (self->phase_ == phase::body && self->wanted_)
      self->parse_part();
  });
}

void upstream_link::abandon() {
  listener_ = nullptr;
  close();
}

void upstream_link::on_deadline() {
  switch (phase_) {
    case phase::connecting:
      fail(delivery_end::not_connected, "connecting timed out");
      break;
    case phase::waiting:
      fail(delivery_end::late, "no answer in time");
      break;
    case phase::body:
      fail(streamed_ ? delivery_end::answering : delivery_end::late,
           "the answer stalled");
      break;
    default:
      close();
      break;
  }
}

// -- reading ------------------------------------------------------------------

void upstream_link::read() {
  if (std::exchange(reading_, true))
    return;
  socket_.async_read_some(
    buffer_.prepare(read_bytes),
    [self = shared_from_this()](error_code code, size_t n) {
      self->reading_ = false;
      self->on_read(code, n);
    });
}

void upstream_link::on_read(error_code code, size_t n) {
  if (phase_ == phase::closed)
    return;
  buffer_.commit(n);
  if (phase_ == phase::idle || (code && phase_ == phase::waiting && !parser_)) {
    // The other end hung up, or sent something unasked.
    if (phase_ == phase::idle)
      close();
    else
      fail(reach(), code == asio::error::eof ? "the connection was closed"
                                             : code.message());
    return;
  }
  if (code)
    on_end(code);
  else
    parse();
}

void upstream_link::on_end(error_code code) {
  ended_ = true;
  // Whoever refuses a body without reading it may lose the end of its answer.
  auto is_unread = writing_ || outflow_ != outflow::done
                   || (what_.body && code != asio::error::eof);
  if (is_unread && phase_ == phase::body && answer_.is_whole
      && answer_.head.status >= 400) {
    answer_.head.body = std::move(parser_->body);
    settle();
    return;
  }
  if (code != asio::error::eof) {
    fail(reach(), code.message());
    return;
  }
  if (phase_ != phase::body || answer_.is_whole) {
    fail(reach(), "the connection was closed");
    return;
  }
  if (wanted_)
    parse_part();
}

void upstream_link::parse() {
  if (phase_ == phase::body) {
    if (answer_.is_whole)
      parse_whole();
    else if (wanted_)
      parse_part();
    return;
  }
  while (phase_ == phase::waiting)
    if (!parse_head())
      return;
}

bool upstream_link::parse_head() {
  if (!parser_) {
    parser_.emplace();
    head_bytes_ = 0;
    parser_->header_limit(core_->limits.header_bytes);
    parser_->body_limit(std::numeric_limits<uint64_t>::max());
    parser_->skip(what_.is_head);
  }
  if (buffer_.size() == 0) {
    read();
    return false;
  }
  error_code code;
  auto used = parser_->put(buffer_.data(), code);
  buffer_.consume(used);
  head_bytes_ += used;
  if (code == beast::http::error::need_more) {
    if (head_bytes_ + buffer_.size() > core_->limits.header_bytes)
      fail(delivery_end::malformed, "its headers are too large");
    else
      read();
    return false;
  }
  if (code) {
    fail(delivery_end::malformed, "it does not speak HTTP: " + code.message());
    return false;
  }
  if (parser_->status < 200)
    return on_interim();
  begin_body();
  return false;
}

bool upstream_link::on_interim() {
  auto status = parser_->status;
  if (status == 101 && what_.is_upgrade) {
    begin_tunnel();
    return false;
  }
  if (status == 101 || status < 100) {
    fail(delivery_end::malformed, "it answered with an unexpected status");
    return false;
  }
  // The final answer follows.
  parser_.reset();
  if (status == 100 && outflow_ == outflow::unasked && !writing_) {
    outflow_ = outflow::open;
    offer_room();
  }
  return true;
}

void upstream_link::begin_tunnel() {
  phase_ = phase::body;
  kind_ = answer_kind::tunnel;
  streamed_ = true;
  deadline_ = time::max();
  probe_while_silent(socket_.native_handle());
  auto x = take_head(parser_->headers);
  x.head.status = 101;
  x.head.endless = true;
  x.head.headers.emplace_back("Upgrade", "websocket");
  auto to = listener_;
  to->on_answer(std::move(x));
}

void upstream_link::pass_tunnel() {
  if (buffer_.size() == 0 && !ended_)
    return read();
  std::string part{static_cast<const char*>(buffer_.data().data()),
                   buffer_.size()};
  buffer_.clear();
  wanted_ = false;
  auto to = listener_;
  if (ended_)
    abandon();
  to->on_part(std::move(part), ended_);
}

void upstream_link::begin_body() {
  phase_ = phase::body;
  // The wait for an upload had no deadline.
  if (deadline_ == time::max())
    renew_deadline();
  auto status = parser_->status;
  answer_ = take_head(parser_->headers);
  answer_.head.status = status;
  if (auto length = parser_->content_length())
    answer_.head.length = *length;
  parser_->eager(true);
  answer_.head.without_body = what_.is_head || status == 304;
  if (answer_.head.without_body || status == 204 || parser_->is_done()) {
    settle();
    return;
  }
  auto length = answer_.head.length;
  answer_.is_whole = length && *length <= core_->limits.whole_bytes;
  if (answer_.is_whole) {
    parse_whole();
    return;
  }
  deadline_ = time::max();
  streamed_ = true;
  parser_->most = part_bytes;
  // An answer with a length cannot be ended early.
  answer_.head.endless
    = answer_.head.endless && what_.may_be_endless && !length;
  if (answer_.head.endless) {
    kind_ = answer_kind::events;
    probe_while_silent(socket_.native_handle());
    answer_.head.endless = what_.reconnects;
  }
  answer_.ends_with_link = !length && !parser_->chunked();
  auto to = listener_;
  to->on_answer(std::move(answer_));
}

void upstream_link::parse_whole() {
  while (buffer_.size() > 0) {
    error_code code;
    buffer_.consume(parser_->put(buffer_.data(), code));
    if (parser_->is_done()) {
      answer_.head.body = std::move(parser_->body);
      settle();
      return;
    }
    if (code && code != beast::http::error::need_more) {
      fail(delivery_end::malformed,
           "it does not speak HTTP: " + code.message());
      return;
    }
  }
  read();
}

void upstream_link::parse_part() {
  if (kind_ == answer_kind::tunnel)
    return pass_tunnel();
  auto is_full = [this] { return parser_->body.size() >= part_bytes; };
  error_code code;
  while (buffer_.size() > 0 && !is_full() && !parser_->is_done() && !code) {
    buffer_.consume(parser_->put(buffer_.data(), code));
    if (code == beast::http::error::need_more) {
      code = {};
      break;
    }
  }
  if (ended_ && !parser_->is_done() && !code && !is_full())
    parser_->put_eof(code);
  if (code && code != beast::http::error::need_buffer) {
    fail(delivery_end::answering, "its answer was cut off: " + code.message());
    return;
  }
  auto part = std::exchange(parser_->body, {});
  auto to = listener_;
  if (parser_->is_done()) {
    auto self = shared_from_this();
    settle();
    to->on_part(std::move(part), true);
  } else if (part.empty()) {
    read();
  } else {
    wanted_ = false;
    deadline_ = time::max();
    to->on_part(std::move(part), false);
  }
}

void upstream_link::settle() {
  auto to = std::exchange(listener_, nullptr);
  auto is_clean = parser_->is_done() && parser_->keep_alive()
                  && !parser_->need_eof() && !writing_ && !ended_
                  && outflow_ == outflow::done && buffer_.size() == 0;
  phase_ = phase::idle;
  what_.body = nullptr;
  deadline_ = std::chrono::steady_clock::now() + core_->limits.idle_time;
  auto self = shared_from_this();
  if (is_clean && core_->put_idle(self))
    read();
  else
    close();
  if (streamed_ || !to)
    return;
  auto whole = std::move(answer_);
  whole.is_whole = true;
  to->on_answer(std::move(whole));
}

// -- the end ------------------------------------------------------------------

delivery_end upstream_link::reach() const {
  if (phase_ == phase::connecting)
    return delivery_end::not_connected;
  // A whole answer is handed on at its end, so nothing was told before.
  if (streamed_)
    return delivery_end::answering;
  return sent_ ? delivery_end::lost : delivery_end::nothing_sent;
}

void upstream_link::fail(delivery_end end, std::string why) {
  auto to = std::exchange(listener_, nullptr);
  auto was_used = was_used_ && !parser_;
  close();
  if (to)
    to->on_failure({end, was_used, std::move(why)});
}

void upstream_link::close() {
  if (phase_ == phase::closed)
    return;
  auto self = shared_from_this();
  phase_ = phase::closed;
  deadline_ = time::max();
  error_code ignored;
  resolver_.cancel();
  socket_.close(ignored);
  core_->forget(self);
}

} // namespace coppice::forward
