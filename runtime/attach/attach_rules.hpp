// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Rules for the sessions of `coppice exec`, `signal` and `forward`.

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <array>
#include <chrono>
#include <string>
#include <string_view>

namespace coppice {

/// A worker ends a session whose client is silent for this long.
inline constexpr std::chrono::seconds session_timeout{30};

/// Maximum time for which a worker holds a long poll for frames.
inline constexpr std::chrono::milliseconds max_frame_wait{1'500};

/// An interactive job is hung up when nobody has been in its terminal for this
/// long.
inline constexpr std::chrono::seconds terminal_timeout{600};

/// The exit status of the side command that joins a terminal, if the job's
/// command has ended, and if another client has taken the terminal.
inline constexpr int terminal_has_ended = 0;
inline constexpr int terminal_is_taken = 3;

/// Starts a shell. An image may have no bash.
inline constexpr std::array default_shell{
  "/bin/sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"};

inline bool opens_session(const proto::AttachRequest& x) {
  return x.opens_case() != proto::AttachRequest::OPENS_NOT_SET;
}

/// Returns the number of a signal such as "USR1", "sigusr1" or "10".
result<int> parse_signal(std::string_view text);

/// @returns `invalid_argument`
result<> check_attach(const proto::AttachRequest& x);

/// Describes the first request of a session on one line: "exec: py-spy dump".
std::string describe_access(const proto::AttachRequest& x);

} // namespace coppice
