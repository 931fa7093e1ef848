// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/chunks/chunk_cluster.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

namespace coppice {

/// Decides which managers get the parts of new chunks. Uploads go at the pace
/// of a majority, so parts for a slower manager would pile up in memory. It is
/// left out until it has caught up, and fetches those chunks later. Pure.
class peer_backlog {
public:
  /// A manager is skipped once it has this many more unanswered requests than
  /// the fastest voter.
  static constexpr size_t max_extra_pending = 128;

  /// Returns the connected members to send the next request to, and counts the
  /// request as pending for each.
  /// @param is_commit A commit carries no data, so it goes to all members.
  std::vector<uint64_t> send(const chunk_cluster& cluster, bool is_commit);

  /// Records the answer to a request, or its timeout.
  void answered(uint64_t member);

private:
  struct load {
    /// Number of unanswered requests.
    size_t open = 0;

    bool is_behind = false;
  };

  std::map<uint64_t, load> peers_;
};

} // namespace coppice
