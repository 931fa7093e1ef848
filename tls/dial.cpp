// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tls/dial.hpp"

#include "runtime/access/identity.hpp"
#include "runtime/os/frame.hpp"
#include "runtime/os/wall_clock.hpp"
#include "tls/invitation.hpp"

#include <poll.h>

#include <algorithm>

namespace coppice::tls {

namespace {

/// Repeats *step* until it is done.
template <class F>
result<> persist(session& x, deadline end, F step) {
  for (auto state = step(); state != progress::done; state = step()) {
    if (state == progress::closed || state == progress::failed)
      return x.failure();
    auto left = std::chrono::ceil<std::chrono::milliseconds>(
      end - deadline::clock::now());
    if (left.count() <= 0)
      return error{ec::unreachable, "the other end does not answer"};
    short events = state == progress::wants_read ? POLLIN : POLLOUT;
    pollfd awaited{x.fd(), events, 0};
    ::poll(&awaited, 1,
           static_cast<int>(std::min<int64_t>(left.count(), 1'000)));
  }
  return ok();
}

result<> receive_bytes(session& from, std::string& to, deadline end) {
  for (size_t at = 0, n = 0; at < to.size(); at += n) {
    auto step = [&] { return from.read(to.data() + at, to.size() - at, n); };
    COPPICE_TRY(persist(from, end, step));
  }
  return ok();
}

/// Checks that the peer of *x* is a manager that can accept *invitation*.
result<> check_issuer(const session& x, const proto::Invitation& invitation) {
  auto shown = x.shown();
  if (shown.size() != 2 || pin_of(shown[1]) != invitation.authority()
      || !is_signed_by(shown[0], shown[1]))
    return error{ec::protocol_violation,
                 "the invitation is for another cluster, or was issued by a CA "
                 "that has been replaced"};
  auto holder = holder_of(shown[0].get());
  if (holder.kind() != proto::Identity::MANAGER
      || (holder.name() != invitation.issuer()
          && invitation.holder().kind() != proto::Identity::FLEET))
    return error{ec::protocol_violation,
                 "the other end is " + describe(holder) + "; only manager "
                   + invitation.issuer() + " accepts this invitation"};
  return check_dates(shown[0].get(), wall_clock_ms());
}

} // namespace

result<> send_frame(session& to, const google::protobuf::MessageLite& x,
                    deadline end) {
  std::string bytes;
  auto done = append_frame(bytes, x);
  for (size_t at = 0, n = 0; done && at < bytes.size(); at += n)
    done = persist(to, end, [&] {
      return to.write(bytes.data() + at, bytes.size() - at, n);
    });
  return done;
}

result<> receive_frame(session& from, google::protobuf::MessageLite& x,
                       deadline end) {
  const error garbage{ec::protocol_violation,
                      "the other end speaks another protocol"};
  std::string bytes(frame_length_bytes, '\0');
  COPPICE_TRY(receive_bytes(from, bytes, end));
  auto size = frame_length(bytes);
  if (size > max_greeting_bytes)
    return garbage;
  bytes.resize(size);
  COPPICE_TRY(receive_bytes(from, bytes, end));
  if (!x.ParseFromString(bytes))
    return garbage;
  return ok();
}

result<proto::Greeting> greet(session& x, deadline end) {
  proto::Greeting greeting;
  auto done = persist(x, end, [&] { return x.do_handshake(); });
  if (done)
    done = receive_frame(x, greeting, end);
  if (!done)
    return done.error();
  if (!greeting.refusal().empty())
    return error{ec::protocol_violation, greeting.refusal()};
  return greeting;
}

result<std::string> join(int fd, const proto::Invitation& invitation,
                         proto::JoinRequest request, deadline end) {
  session x{unverified_context(), fd, join_protocol};
  invitation.SerializeToString(request.mutable_invitation());
  proto::JoinReply reply;
  auto done = persist(x, end, [&] { return x.do_handshake(); });
  if (done)
    done = check_issuer(x, invitation);
  if (done)
    done = send_frame(x, request, end);
  if (done)
    done = receive_frame(x, reply, end);
  if (!done)
    return done.error();
  if (!reply.refusal().empty())
    return error{ec::invalid_argument, reply.refusal()};
  return reply.grant();
}

} // namespace coppice::tls
