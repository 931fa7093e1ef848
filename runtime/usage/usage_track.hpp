// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

#include <cstdint>
#include <optional>

namespace coppice {

/// One measurement of a command.
struct usage_sample {
  /// Unix time in milliseconds.
  int64_t at_ms = 0;
  /// CPU time of the living processes, and of the children they have reaped.
  uint64_t cpu_ms = 0;
  uint64_t memory_bytes = 0;
  std::optional<proto::GpuUsage> gpu{};
};

/// Records a command's resource usage over its whole life, in bounded memory.
/// Times are Unix time in milliseconds.
class usage_track {
public:
  static constexpr int max_steps = 240;

  /// Begins to record.
  /// @param saved What an earlier incarnation has recorded; ignored unless it
  ///              is valid, and began at the same time.
  void start(int64_t at_ms, proto::UsageSeries saved = {});

  void add(const usage_sample& x);

  /// Records when the command last wrote output, which also counts as activity.
  void wrote_output(int64_t at_ms);

  /// Records when the command was last active.
  void made_progress(int64_t at_ms);

  /// Returns the current usage if it has changed enough to be reported. An idle
  /// command causes no reports.
  std::optional<proto::LiveUsage> take_news();

  const proto::UsageSeries& series() const {
    return series_;
  }

private:
  /// Spreads the time since the last sample over the steps.
  void extend(const usage_sample& x, uint64_t cpu_ms);

  void merge_steps();

  proto::UsageSeries series_;

  /// The start of the time over which the current load is averaged.
  usage_sample window_;

  std::optional<proto::LiveUsage> reported_;

  bool has_new_window_ = false;
};

/// Returns the number of processors that were busy during a step.
double cpus_in_step(const proto::UsageSeries& x, int step);

} // namespace coppice
