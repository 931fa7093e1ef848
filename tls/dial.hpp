// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/session.hpp"

#include <google/protobuf/message_lite.h>

#include <chrono>
#include <string>

// The beginning of a connection, for threads that may block. Errors are those
// of `session::failure`; a deadline that has passed is `unreachable`.

namespace coppice::tls {

using deadline = std::chrono::steady_clock::time_point;

/// Maximum size of the messages before a connection is admitted.
inline constexpr size_t max_greeting_bytes = 32 << 10;

result<> send_frame(session& to, const google::protobuf::MessageLite& x,
                    deadline end);

/// Reads one frame of at most `max_greeting_bytes`, and nothing behind it.
result<> receive_frame(session& from, google::protobuf::MessageLite& x,
                       deadline end);

/// Shakes hands if *x* has TLS, and waits until the node lets it in.
result<proto::Greeting> greet(session& x, deadline end);

/// Exchanges an invitation for a grant. The node learns the secret only after
/// it has proven to be the manager that made the invitation, or for a fleet,
/// any manager of its cluster.
/// @param fd A socket that is connected to it.
result<std::string> join(int fd, const proto::Invitation& invitation,
                         proto::JoinRequest request, deadline end);

} // namespace coppice::tls
