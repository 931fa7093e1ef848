// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Converts between `error` and the form in which peers send it.

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <string>

namespace coppice {

/// Returns the code of an error from a peer. Unknown codes are kept.
inline ec code_of(const proto::Error& x) {
  return static_cast<ec>(x.code());
}

/// Reads an error from a peer. Unknown codes are kept.
error to_error(const proto::Error& x);

/// Writes *x* in the form that peers read, which has no `cause`.
void set_error(proto::Error& out, const error& x);

/// Returns a reply that refuses a request as a whole.
proto::Reply refusal(const error& x);

/// @copydoc refusal
proto::Reply refusal(ec code, std::string message);

} // namespace coppice
