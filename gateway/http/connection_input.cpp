// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of a connection that reads while its request is being answered:
// uploads and tunnels.

#include "gateway/http/connection.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/asio/post.hpp>
#include <boost/beast/http/error.hpp>

#include <algorithm>

namespace coppice::http {

namespace asio = boost::asio;
namespace beast = boost::beast;

void connection::receive(uint64_t number, exchange::receiver got) {
  if (number != number_ || !is_answering() || inflow_ == inflow::nothing)
    return;
  // The first part may be large, so it counts against the memory for bodies
  // until it has been passed on.
  if (inflow_ == inflow::upload && parser_->body.empty())
    release_body();
  receiver_ = std::move(got);
  auto is_usable = invite_body();
  asio::post(core_.io, [self = shared_from_this(), is_usable] {
    if (is_usable)
      self->pass_input();
    else
      self->close();
  });
}

bool connection::invite_body() {
  if (!std::exchange(expects_, false) || phase_ != phase::handling)
    return true;
  // This fails only if the client has not read its earlier answers.
  error_code code;
  return socket_.write_some(asio::buffer(go_on), code) == go_on.size();
}

void connection::pass_input() {
  if (!receiver_ || !is_answering())
    return;
  if (inflow_ == inflow::upload)
    return pass_upload();
  if (buffer_.size() == 0)
    return read_input();
  std::string bytes{static_cast<const char*>(buffer_.data().data()),
                    buffer_.size()};
  buffer_.clear();
  std::exchange(receiver_, nullptr)({std::move(bytes)});
}

void connection::pass_upload() {
  error_code code;
  while (buffer_.size() > 0 && !parser_->is_done() && !code)
    buffer_.consume(parser_->put(buffer_.data(), code));
  if (code && code != beast::http::error::need_more)
    return break_input(code);
  if (parser_->body.empty() && !parser_->is_done())
    return read_input();
  input x{std::exchange(parser_->body, {})};
  if (parser_->is_done()) {
    x.then = input::state::last;
    inflow_ = inflow::nothing;
    // Watch for a disconnect again: the upload's bytes ended any earlier watch.
    watch();
  }
  std::exchange(receiver_, nullptr)(std::move(x));
}

void connection::read_input() {
  if (input_ahead_ == header_ahead && buffer_.capacity() > 2 * header_ahead)
    buffer_.shrink_to_fit();
  auto room = std::min(input_ahead_, buffer_.max_size() - buffer_.size());
  if (room == 0)
    return break_input(beast::http::error::buffer_overflow);
  reads_input_ = true;
  socket_.async_read_some(buffer_.prepare(room), [self = shared_from_this()](
                                                   error_code code, size_t n) {
    self->on_input(code, n);
  });
  // A tunnel may be silent for any time.
  if (inflow_ == inflow::tunnel)
    return;
  input_timer_.expires_after(core_.limits.body);
  input_timer_.async_wait([self = shared_from_this()](error_code code) {
    auto is_due = self->input_timer_.expiry() <= time::clock::now();
    if (code || !is_due || !self->reads_input_ || !self->is_answering())
      return;
    self->timed_out_ = true;
    self->break_input(asio::error::timed_out);
  });
}

void connection::on_input(error_code code, size_t n) {
  reads_input_ = false;
  input_timer_.cancel();
  if (lingers_until_)
    return code ? close() : drop_input();
  if (!is_answering())
    return;
  if (code)
    return break_input(code);
  buffer_.commit(n);
  input_ahead_ = n >= header_ahead ? read_ahead : header_ahead;
  pass_input();
}

void connection::break_input(error_code code) {
  auto got = std::exchange(receiver_, nullptr);
  on_read_error(code);
  if (got)
    got({{}, input::state::broken});
}

} // namespace coppice::http
