// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/resources.hpp"

#include <cstdint>

namespace coppice {

/// What a worker offers for the tasks of one shard.
struct slot_offer {
  slot_offer() = default;

  /// Offers *all*: everything is free, and for this shard.
  slot_offer(const resources& all) // NOLINT
    : total(all),
      idle(all),
      free(all.slots) {}

  slot_offer(uint32_t slots) : slot_offer(resources{slots}) {} // NOLINT

  /// Returns what is left after *x* is taken, too.
  slot_offer less(const resources& x) const {
    auto out = *this;
    out.idle = idle.less(x);
    out.free = free > x.slots ? free - x.slots : 0;
    return out;
  }

  /// Returns whether a task of this size fits at the moment.
  bool fits(const resources& size) const {
    return free > 0 && (size.is_plain() || idle.covers(size));
  }

  bool operator==(const slot_offer&) const = default;

  /// The worker's total resources.
  resources total;
  /// The resources that are not booked. Of the GPUs that tasks share, only the
  /// largest free part counts, because no task can use parts of several.
  resources idle;
  /// This shard's share of the free slots. It limits how many tasks the shard
  /// starts; a task that takes several slots takes them from all free ones.
  /// It exceeds *idle* while the worker asks for tasks ahead, see `prefetch`.
  uint32_t free = 0;
};

} // namespace coppice
