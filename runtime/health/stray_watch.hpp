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

/// Finds the nodes that cannot reach a leader: they keep coming to a manager
/// that does not lead. Thread-safe.
class stray_watch {
public:
  using time_point = std::chrono::steady_clock::time_point;

  struct visit {
    /// Name and address.
    std::string leader;
    std::string node;
    std::string group;

    auto operator<=>(const visit&) const = default;
  };

  void note(const visit& x, time_point now);

  /// Returns a sentence for each leader that nodes have long been missing.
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
