// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/link/bulk_window.hpp"
#include "runtime/link/frame_header.hpp"

#include <deque>
#include <list>
#include <string>
#include <string_view>
#include <vector>

namespace coppice::net {

/// Holds back the bulk of a connection, and lets it out in slices.
///
/// Each pair of actors has a lane, which keeps its order. Lanes take turns.
class bulk_lanes {
public:
  /// So many lanes may be in the middle of a frame.
  static constexpr size_t most_open = 16;

  /// Smaller frames wait only for those ahead of them in their lane.
  static constexpr size_t least_bulk = 4 << 10;

  /// Copies a frame that others may overtake, unless it can leave at once.
  /// Returns whether it did.
  bool hold(std::string_view frame);

  /// Appends the slices for which the window has room.
  void release(std::vector<char>& out, bulk_window::time now);

  bulk_window window;

private:
  struct lane {
    actor_pair actors;
    std::deque<std::string> frames{};
    /// Bytes of the first frame that have left.
    size_t sent = 0;
  };

  std::list<lane> lanes_;
};

} // namespace coppice::net
