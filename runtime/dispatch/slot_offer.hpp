// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>

namespace coppice {

/// What a worker offers for the tasks of one shard.
struct slot_offer {
  slot_offer() = default;

  /// Offers *n* slots that are all free, and all for this shard.
  slot_offer(uint32_t n) : total(n), idle(n), free(n) {} // NOLINT

  /// Returns what is left after *n* more slots are taken.
  slot_offer less(uint32_t n) const {
    auto out = *this;
    out.idle = idle > n ? idle - n : 0;
    out.free = free > n ? free - n : 0;
    return out;
  }

  /// Returns whether a task that takes *weight* slots fits at the moment.
  bool fits(uint32_t weight) const {
    return free > 0 && (weight == 1 || idle >= weight);
  }

  bool operator==(const slot_offer&) const = default;

  /// Number of slots that the worker has.
  uint32_t total = 0;
  /// Number of slots that are free.
  uint32_t idle = 0;
  /// This shard's share of the free slots. It limits how many tasks the shard
  /// starts; a task that takes several slots takes them from all free ones.
  /// It exceeds *idle* while the worker asks for tasks ahead, see `prefetch`.
  uint32_t free = 0;
};

} // namespace coppice
