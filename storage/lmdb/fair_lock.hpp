// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <mutex>
#include <shared_mutex>

namespace coppice {

/// Reader-writer lock in which new readers cannot overtake a waiting writer, as
/// they can with `std::shared_mutex`.
///
/// A thread must not take it shared twice: with a writer arriving in between,
/// both would deadlock.
class fair_lock {
public:
  /// Takes the lock exclusively.
  std::unique_lock<std::shared_mutex> alone() {
    std::unique_lock turn{gate_};
    return std::unique_lock{lock_};
  }

  /// Takes the lock shared.
  std::shared_lock<std::shared_mutex> shared() {
    std::unique_lock turn{gate_};
    return std::shared_lock{lock_};
  }

private:
  std::mutex gate_;

  std::shared_mutex lock_;
};

} // namespace coppice
