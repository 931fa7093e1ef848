// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tls/session.hpp"

#include <google/protobuf/message_lite.h>

#include <chrono>
#include <string>

// Blocking functions that set up a connection. Errors are those of
// `session::failure`; a timeout is `unreachable`.

namespace coppice::tls {

using deadline = std::chrono::steady_clock::time_point;

/// Maximum size of the messages before a connection is admitted.
inline constexpr size_t max_greeting_bytes = 32 << 10;

result<> send_frame(session& to, const google::protobuf::MessageLite& x,
                    deadline end);

/// Reads one frame of at most `max_greeting_bytes`, and nothing behind it.
result<> receive_frame(session& from, google::protobuf::MessageLite& x,
                       deadline end);

/// Performs the TLS handshake, if any, and waits for the node to accept the
/// connection.
result<proto::Greeting> greet(session& x, deadline end);

/// Exchanges an invitation for a grant. The secret is sent only after the peer
/// has proven to be the manager that issued the invitation or, for a fleet, any
/// manager of that cluster.
/// @param fd A socket that is connected to that manager.
result<std::string> join(int fd, const proto::Invitation& invitation,
                         proto::JoinRequest request, deadline end);

} // namespace coppice::tls
