// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/chunks/chunk_cluster.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

namespace coppice {

/// Holds back a change of the voters of the group "files" until a majority of
/// the new voters has all chunks. Otherwise a few changes in a row could remove
/// every manager that has a chunk. Pure, and owned by the leader.
///
/// A chunk that is stored while the gate waits is on a majority of the old
/// voters. One of those stays, and the next change waits for that chunk, too.
class chunk_gate {
public:
  using time_point = std::chrono::steady_clock::time_point;

  struct change {
    std::vector<uint64_t> voters;

    /// A learner that must have all chunks itself, or 0.
    uint64_t newcomer = 0;
  };

  /// Returns whether a change may be proposed.
  /// @param last_chunk See `FilesHead`.
  /// @pre The tables have applied the entry that has set *cluster*'s voters.
  bool allows(const change& x, const chunk_cluster& cluster,
              uint64_t last_chunk, time_point now);

private:
  /// The chunk number that the new voters must have reached.
  struct goal {
    /// The voters when the goal was set.
    std::vector<uint64_t> voters;

    uint64_t last_chunk = 0;

    time_point set_at;
  };

  std::optional<goal> goal_;
};

} // namespace coppice
