// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <utility>

namespace coppice {

/// Time until which this node may continue exclusive work, for any thread to
/// check. Otherwise a thread would go on after a freeze before anybody noticed
/// that the lease had ended.
class lease_end {
public:
  using time = std::chrono::nanoseconds;

  /// @param now Clock that keeps running while the machine is suspended; called
  ///            from any thread.
  explicit lease_end(std::function<time()> now) : now_(std::move(now)) {}

  /// Sets the time at which exclusive work must stop.
  void set(time x) {
    at_ = x.count();
  }

  time at() const {
    return time{at_};
  }

  bool is_over() const {
    return now_().count() >= at_;
  }

private:
  std::function<time()> now_;
  std::atomic<int64_t> at_ = std::numeric_limits<int64_t>::max();
};

using lease_end_ptr = std::shared_ptr<const lease_end>;

} // namespace coppice
