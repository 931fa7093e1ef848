// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "apps/render/render.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

// The progress of the jobs of a run, as `flow start --follow` shows it.

namespace coppice {

/// Counts pieces. A job without pieces counts as one.
struct work_counts {
  /// Adds a job that is no run of a flow.
  void add(const proto::Task& job);

  /// Returns a text such as "3 ran, 601 reused"; "0 ran" if all are 0.
  std::string text() const;

  uint64_t ran = 0;
  uint64_t reused = 0;
  uint64_t failed = 0;
  uint64_t skipped = 0;
  uint64_t running = 0;
};

class step_board {
public:
  /// Records the state of all jobs.
  /// @returns The lines for output without a terminal: one for each job that
  ///          has begun, has ended, or has done another quarter of its pieces.
  std::vector<std::string> update(std::vector<proto::Task> jobs, unix_ms now);

  /// Renders a line for each job. If they do not fit, running and failed jobs
  /// come first, and the last line counts the others.
  /// @param note Shown below the jobs unless it is empty.
  std::vector<std::string> frame(const screen& size, unix_ms now,
                                 const std::string& note) const;

private:
  std::vector<proto::Task> jobs_;

  /// The state and the quarter in the last line about each job, by its name.
  std::map<std::string, std::pair<proto::TaskState, int>> reported_;
};

} // namespace coppice
