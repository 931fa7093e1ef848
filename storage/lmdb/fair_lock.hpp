// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <mutex>
#include <shared_mutex>
#include <thread>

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

  /// Does the same, but gives up rather than hold others up for long.
  std::unique_lock<std::shared_mutex> alone_if_soon() {
    std::unique_lock turn{gate_};
    std::unique_lock out{lock_, std::defer_lock};
    for (auto i = 0; i < 50 && !out.try_lock(); ++i)
      std::this_thread::sleep_for(std::chrono::milliseconds{1});
    return out;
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
