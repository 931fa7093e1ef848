// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/request/conversation.hpp"

#include <cstdint>

namespace coppice {

struct tail_start {
  uint64_t offset = 0;
  /// There are fewer lines than wanted, because earlier output is missing.
  bool is_after_gap = false;
};

/// Finds where the last lines of an output begin. Reads it backwards, so the
/// cost depends only on the length of those lines. Its requests have only a
/// byte range: the caller names the output.
/// @param window_bytes Number of bytes that one request fetches.
conversation<tail_start> find_tail(uint64_t lines,
                                   uint32_t window_bytes = 128 * 1024);

} // namespace coppice
