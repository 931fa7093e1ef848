// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <compare>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace coppice {

/// Detects nodes that cannot reach a leader, because they keep contacting this
/// manager although it is not the leader. Thread-safe.
class stray_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// A node has contacted this manager about a group that another manager
  /// leads.
  struct visit {
    /// Name and address of the group's leader.
    std::string leader;
    std::string node;
    std::string group;

    auto operator<=>(const visit&) const = default;
  };

  void note(const visit& x, time_point now);

  /// Returns a warning for each leader that some nodes have been unable to
  /// reach for at least ten seconds.
  std::vector<std::string> troubles(time_point now);

private:
  struct span {
    time_point first;
    time_point last;
  };

  std::mutex lock_;
  std::map<visit, span> visits_;
};

} // namespace coppice
