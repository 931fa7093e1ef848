// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/slot_offer.hpp"

#include <cstdint>
#include <mutex>

namespace coppice {

/// The slots of a worker, which several shards share. Each shard has its own
/// part of the worker (a user), and each user offers its share of the free
/// slots to the leader of its shard. Two leaders may use the same offer at the
/// same time: whoever finds no slot then waits a moment for one, and gives the
/// task back.
///
/// Thread-safe.
class slot_pool {
public:
  explicit slot_pool(uint32_t slots) : total_(slots) {}

  /// Adds a user.
  void join() {
    std::lock_guard guard{mutex_};
    ++users_;
  }

  /// Removes a user. It must have given back everything that it took.
  void leave() {
    std::lock_guard guard{mutex_};
    --users_;
  }

  /// Takes *n* slots.
  /// @returns False if fewer are free; then it takes none.
  bool take(uint32_t n) {
    std::lock_guard guard{mutex_};
    if (idle() < n)
      return false;
    taken_ += n;
    return true;
  }

  /// Takes *n* slots for work that already runs, even if there are not so many.
  void occupy(uint32_t n) {
    std::lock_guard guard{mutex_};
    taken_ += n;
  }

  void give_back(uint32_t n) {
    std::lock_guard guard{mutex_};
    taken_ -= n;
  }

  /// Records that work in *n* taken slots can outlive this process, or, with a
  /// negative number, has ended.
  void count_adoptable(int64_t n) {
    std::lock_guard guard{mutex_};
    adoptable_ += n;
  }

  /// Returns the number of taken slots.
  /// @param with_adoptable Whether those of `count_adoptable` count.
  uint32_t taken(bool with_adoptable) const {
    std::lock_guard guard{mutex_};
    return taken_ - static_cast<uint32_t>(with_adoptable ? 0 : adoptable_);
  }

  /// Returns what one user may offer: at least one slot while any is free,
  /// because the others may have no work.
  slot_offer share() const {
    std::lock_guard guard{mutex_};
    slot_offer out{total_};
    out.idle = idle();
    out.free = users_ < 2 ? out.idle : (out.idle + users_ - 1) / users_;
    return out;
  }

private:
  uint32_t idle() const {
    return total_ > taken_ ? total_ - taken_ : 0;
  }

  mutable std::mutex mutex_;
  uint32_t total_;
  uint32_t taken_ = 0;

  int64_t adoptable_ = 0;
  uint32_t users_ = 0;
};

} // namespace coppice
