// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/lease/worker_key.hpp"

#include <chrono>
#include <set>
#include <utility>

namespace coppice {

/// The workers that have sent a last pull (see `pull_schedule`), so that the
/// leader knows neither their free resources nor what runs there.
class stale_offers {
public:
  using ms = std::chrono::milliseconds;

  /// How long picks wait for the workers that were asked.
  static constexpr ms max_wait{100};

  void add(const worker_key& x) {
    asked_.erase(x);
    unasked_.insert(x);
  }

  /// Records a current pull, or that the worker is gone.
  void remove(const worker_key& x) {
    asked_.erase(x);
    unasked_.erase(x);
  }

  /// Returns the workers to ask for pulls.
  std::set<worker_key> ask(ms now) {
    if (!unasked_.empty())
      awaited_until_ = now + max_wait;
    asked_.insert(unasked_.begin(), unasked_.end());
    return std::exchange(unasked_, {});
  }

  bool contains(const worker_key& x) const {
    return unasked_.contains(x) || asked_.contains(x);
  }

  /// Returns whether picks should wait for answers.
  bool is_awaited(ms now) const {
    return !asked_.empty() && now < awaited_until_;
  }

private:
  std::set<worker_key> unasked_;
  std::set<worker_key> asked_;
  ms awaited_until_{0};
};

} // namespace coppice
