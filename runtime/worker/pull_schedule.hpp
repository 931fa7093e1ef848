// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstdint>

namespace coppice {

/// Decides whether a shard is told of the changes of a worker's offer.
///
/// A shard gets each change for a while after each message of its scheduler,
/// and while it has leases on the worker. Otherwise it gets only the first
/// change, as a *last* pull, and must ask for more if it has tasks.
class pull_schedule {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// How long a message of the scheduler shows that the shard has work.
  static constexpr auto active_time = std::chrono::seconds{5};

  enum class mode : uint8_t {
    /// The shard has work.
    active,
    /// The leader's copy of the offer is valid.
    quiet,
    /// The leader has got a last pull.
    muted,
  };

  /// Records a message of the scheduler.
  void activate(time_point now) {
    mode_ = mode::active;
    active_until_ = now + active_time;
  }

  /// Returns whether the shard has just become quiet.
  bool expire(time_point now) {
    if (mode_ != mode::active || now < active_until_)
      return false;
    mode_ = mode::quiet;
    return true;
  }

  void sent(bool is_last) {
    if (mode_ != mode::active)
      mode_ = is_last ? mode::muted : mode::quiet;
  }

  bool is(mode x) const {
    return mode_ == x;
  }

private:
  mode mode_ = mode::quiet;
  time_point active_until_;
};

} // namespace coppice
