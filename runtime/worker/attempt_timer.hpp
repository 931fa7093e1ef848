// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/cluster.pb.h"

#include <chrono>
#include <cstdint>
#include <utility>

namespace coppice {

/// Decides when a command gets its `--warn-signal`, and when it has reached its
/// `--attempt-timeout`. A late warning postpones the stop by as much, so the
/// command always has the same time to save.
class attempt_timer {
public:
  using time_point = std::chrono::steady_clock::time_point;

  enum class action : uint8_t { none, warn, stop };

  /// @param limit From the spec with which the command starts.
  explicit attempt_timer(proto::TimeLimit limit = {})
    : limit_(std::move(limit)) {}

  /// Replaces the limit, unless *x* was read before it. If the time for the
  /// warning moves past one that was sent, another follows.
  /// @returns Whether the limit differs.
  bool change(const proto::TimeLimit& x);

  /// @param warned_after_ms See `CommandStarted`.
  void start(time_point at, int64_t warned_after_ms);

  /// Records that the command has exited by itself.
  void finish() {
    state_ = state::finished;
  }

  /// Returns what is due. A warning is returned once.
  action poll(time_point now);

  /// Returns when the command reaches its limit; `time_point::max()` without a
  /// limit. A command that has not started counts as starting at *now*.
  time_point deadline(time_point now) const;

  const proto::TimeLimit& limit() const {
    return limit_;
  }

  /// Returns whether the limit has ever been replaced by a different one.
  bool is_changed() const {
    return is_changed_;
  }

  bool is_finished() const {
    return state_ == state::finished;
  }

  /// Returns the running time at the last warning; 0 if there was none.
  int64_t warned_after_ms() const {
    return warned_after_ms_;
  }

private:
  enum class state : uint8_t { waiting, running, finished };

  proto::TimeLimit limit_;
  bool is_changed_ = false;
  state state_ = state::waiting;
  time_point started_at_;
  int64_t warned_after_ms_ = 0;
};

} // namespace coppice
