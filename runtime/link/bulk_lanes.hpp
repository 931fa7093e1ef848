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

/// Queues the large (bulk) frames of a connection and sends them in slices, so
/// that small frames can overtake them.
///
/// Each pair of actors has a lane, which keeps its order. Lanes take turns.
class bulk_lanes {
public:
  /// Maximum number of lanes with a partly sent frame.
  static constexpr size_t most_open = 16;

  /// A smaller frame is queued only if its lane already has frames.
  static constexpr size_t min_bulk_bytes = 4 << 10;

  /// Queues a copy of a bulk frame, unless it can be sent at once. Returns
  /// whether it was queued.
  bool hold(std::string_view frame);

  /// Appends as many slices to *out* as the window allows.
  void release(std::vector<char>& out, bulk_window::time now);

  bulk_window window;

private:
  struct lane {
    actor_pair actors;
    std::deque<std::string> frames{};
    /// Bytes of the first frame that have been sent.
    size_t sent = 0;
  };

  std::list<lane> lanes_;
};

} // namespace coppice::net
