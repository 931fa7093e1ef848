// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Rules for the sessions of `coppice exec`, `signal` and `forward`.

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <chrono>
#include <string>
#include <string_view>

namespace coppice {

/// A worker ends a session whose client is silent for this long.
inline constexpr std::chrono::seconds session_timeout{30};

/// Maximum time for which a worker holds a long poll for frames.
inline constexpr std::chrono::milliseconds max_frame_wait{1'500};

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
