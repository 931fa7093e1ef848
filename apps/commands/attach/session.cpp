// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "apps/commands/attach/session.hpp"

#include "actors/replies.hpp"
#include "runtime/attach/attach_rules.hpp"

#include <fmt/core.h>

#include <random>
#include <utility>

namespace coppice {

namespace {

/// Returns whether an error is temporary, so that the request may be retried.
bool is_transient_attach_error(ec code) {
  return code == ec::unreachable || code == ec::deadline_exceeded
         || code == ec::not_leader || code == ec::overloaded;
}

result<proto::AttachReply> attach_reply_in(result<proto::Reply> x) {
  if (!x || x.value().has_error())
    return x ? to_error(x.value().error()) : x.error();
  return std::move(*x.value().mutable_attach());
}

} // namespace

proto::Request session_envelope(proto::AttachRequest x) {
  if (std::random_device dice; x.session().empty())
    x.set_session(
      fmt::format("{:08x}{:08x}{:08x}{:08x}", dice(), dice(), dice(), dice()));
  proto::Request out;
  auto& place = x.service().empty() ? *out.mutable_attach()
                                    : *out.mutable_attach_service();
  place = std::move(x);
  return out;
}

result<std::unique_ptr<client_session>>
client_session::open(context& ctx, proto::AttachRequest first) {
  auto request = session_envelope(std::move(first));
  auto next
    = request.has_attach() ? request.attach() : request.attach_service();
  auto reply
    = COPPICE_TRY(attach_reply_in(ctx.cluster().ask(std::move(request))));
  next.clear_opens();
  next.set_attempt(reply.attempt());
  return std::make_unique<client_session>(ctx.connection(), std::move(next));
}

client_session::client_session(const client_options& how,
                               proto::AttachRequest next)
  : how_(how),
    request_template_(std::move(next)) {
  // Short, so that the threads soon notice the end of the session.
  how_.persistence = how_.patience = std::chrono::seconds{2};
  how_.answer = std::chrono::seconds{10};
  reader_ = std::thread{[this] { read_frames(); }};
  writer_ = std::thread{[this] { write_frames(); }};
}

client_session::~client_session() {
  frames_.close();
  wake_writer();
  writer_.join();
  reader_.join();
}

std::string client_session::failure() {
  const std::lock_guard guard{mutex_};
  return failure_;
}

bool client_session::exchange(client& to, proto::AttachRequest x) {
  auto end = std::chrono::steady_clock::now() + session_timeout;
  auto request = session_envelope(std::move(x));
  while (!frames_.is_closed()) {
    auto reply = attach_reply_in(to.ask(request));
    if (reply) {
      frames_.receive(reply.value().frames());
      return true;
    }
    if (is_transient_attach_error(reply.error().code)
        && std::chrono::steady_clock::now() < end) {
      std::this_thread::sleep_for(std::chrono::milliseconds{200});
      continue;
    }
    const std::lock_guard guard{mutex_};
    failure_ = reply.error().message;
    frames_.close();
  }
  return false;
}

void client_session::read_frames() {
  client to{how_};
  auto x = request_template_;
  x.set_wait_ms(static_cast<uint32_t>(max_frame_wait.count()));
  do
    *x.mutable_frames() = frames_.next_batch(false);
  while (exchange(to, x));
}

void client_session::write_frames() {
  client to{how_};
  auto x = request_template_;
  do {
    std::unique_lock lock{mutex_};
    has_work_.wait(
      lock, [&] { return frames_.is_closed() || frames_.has_unconfirmed(); });
    *x.mutable_frames() = frames_.next_batch(true);
  } while (exchange(to, x));
  x.clear_frames();
  x.set_closes(true);
  // If this is lost, the worker closes the session after `session_timeout`.
  if (failure().empty())
    std::ignore = to.ask(session_envelope(std::move(x)));
}

void client_session::wake_writer() {
  const std::lock_guard guard{mutex_};
  has_work_.notify_one();
}

} // namespace coppice
