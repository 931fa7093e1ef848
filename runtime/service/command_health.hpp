// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace coppice {

/// Tracks the health of a service instance from the results of its
/// `health_command`. Pure.
class command_health {
public:
  using time_point = std::chrono::steady_clock::time_point;
  using ms = std::chrono::milliseconds;

  /// Returns whether the next run is due, and if so records that it begins.
  bool begin(time_point now) {
    if (now < due_)
      return false;
    due_ = time_point::max();
    return true;
  }

  /// Records the end of a run. One failure between successes does not count.
  /// @param failure Empty for a success.
  void end(const std::string& failure, ms interval, time_point now) {
    if (failure.empty())
      failing_since_.reset();
    if (failure.empty() || failing_since_ || !failure_text_.empty())
      failure_text_ = failure;
    if (!failure.empty() && !failing_since_)
      failing_since_ = now;
    due_ = now + (failure.empty() ? interval : std::min(interval, ms{1'000}));
  }

  /// Marks the instance as healthy because its process has finished its work,
  /// unless the health command is failing.
  void excuse() {
    if (!failing_since_)
      failure_text_.clear();
  }

  /// Returns why the instance is not healthy; empty if it is.
  const std::string& trouble() const {
    return failure_text_;
  }

  ms failing_for(time_point now) const {
    return std::chrono::floor<ms>(now - failing_since_.value_or(now));
  }

private:
  time_point due_{};
  std::optional<time_point> failing_since_;
  std::string failure_text_ = "its health_command has not ended yet";
};

} // namespace coppice
