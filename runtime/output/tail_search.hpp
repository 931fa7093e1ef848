// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstdint>
#include <optional>

namespace coppice {

/// Finds where the last lines of an output begin. Reads it backwards, so the
/// cost depends only on the length of those lines.
class tail_search {
public:
  struct start {
    uint64_t offset = 0;
    /// There are fewer lines than wanted, because earlier output is missing.
    bool is_after_gap = false;
  };

  /// @param window_bytes Number of bytes that one request fetches.
  explicit tail_search(uint64_t lines, uint32_t window_bytes = 128 * 1024)
    : lines_(lines),
      window_bytes_(window_bytes) {}

  /// Sets the byte range of the next request.
  void ask(proto::LogRequest& out) const;

  /// Handles the reply to the request that `ask` has prepared.
  /// @returns `nullopt` if another request is needed.
  std::optional<start> on_reply(const proto::LogReply& x);

private:
  uint64_t window_begin() const noexcept;

  /// How many line ends are left to find.
  uint64_t lines_;

  uint32_t window_bytes_;

  /// End offset of the output that has not been searched yet; `nullopt` until
  /// the size of the output is known.
  std::optional<uint64_t> end_;
};

} // namespace coppice
