// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>

namespace coppice {

/// How long nodes take to find a new leader.
inline constexpr std::chrono::milliseconds node_reconnect_time{2'000};

/// Timing of keep-alives. Everything derives from `limit`, which users set.
struct health_limits {
  /// Silence after which a node is down.
  std::chrono::milliseconds limit{3'000};
  /// Time that nodes get to find a new observer, before it counts any silence.
  std::chrono::milliseconds settling{0};

  /// Returns the interval between the keep-alives of a node: four may be lost.
  std::chrono::nanoseconds interval() const {
    return std::chrono::nanoseconds{limit} / 5;
  }

  /// Returns the interval at which INFORMATION_CENTRE checks for silent nodes.
  /// A node should be durably down within a tenth of the limit after it
  /// expired, and this leaves most of that tenth for the write.
  std::chrono::nanoseconds tick() const {
    return std::chrono::nanoseconds{limit} / 30;
  }

  /// Returns the silence that makes a node a suspect, which the brake counts.
  std::chrono::nanoseconds late() const {
    return std::chrono::nanoseconds{limit} / 2;
  }

  /// Returns the longest time, with some margin, that nodes need to reach a new
  /// observer: they ask the managers in turn and give each half a limit.
  std::chrono::milliseconds longest_search() const {
    return limit / 2 + std::chrono::milliseconds{500};
  }

  /// Returns how late a tick may be for its pause to still count in full.
  std::chrono::nanoseconds tolerance() const {
    return std::chrono::nanoseconds{limit} / 10;
  }

  /// Returns how late a tick must be to show that the observer stalled: peers
  /// may have dropped its connections.
  std::chrono::nanoseconds stall() const {
    return std::chrono::nanoseconds{limit} / 2;
  }
};

} // namespace coppice
