// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <vector>

namespace coppice {

/// Tells a leader which voters do not keep up with its log.
class lag_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// A voter lags if it is missing an entry that the leader had this long ago.
  static constexpr auto limit = std::chrono::seconds{10};

  /// Updates the progress of the voters.
  /// @param matches The match index of each voter to check.
  /// @returns The voters that lag.
  std::vector<uint64_t> look(const std::map<uint64_t, uint64_t>& matches,
                             uint64_t last_index, time_point now);

  /// Returns whether a voter with the match index *match* is missing an entry
  /// that the leader is known to have had at the time *then*.
  bool lacks(uint64_t member, uint64_t match, time_point then) const;

private:
  /// The log index that a voter must reach next, and when the leader had it.
  struct goal {
    uint64_t index = 0;
    time_point since;
  };

  std::map<uint64_t, goal> goals_;
};

} // namespace coppice
