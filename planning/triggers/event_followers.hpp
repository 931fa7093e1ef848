// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <map>
#include <string>

namespace coppice {

/// How far the connected nodes have received the events of the cluster.
class event_followers {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Records the last event that a node is known to have.
  void set(const std::string& node, uint64_t seen, time_point now) {
    nodes_[node] = {seen, now};
  }

  void erase(const std::string& node) {
    nodes_.erase(node);
  }

  /// Returns the last event that all nodes have, and forgets silent nodes.
  uint64_t seen_by_all(time_point now) {
    std::erase_if(nodes_,
                  [&](auto& x) { return now - x.second.heard > max_silence; });
    auto out = std::numeric_limits<uint64_t>::max();
    for (const auto& [node, x] : nodes_)
      out = std::min(out, x.seen);
    return out;
  }

private:
  /// Longer than a node waits for the answer to one request.
  static constexpr std::chrono::seconds max_silence{30};

  struct position {
    uint64_t seen = 0;
    time_point heard;
  };

  std::map<std::string, position> nodes_;
};

} // namespace coppice
