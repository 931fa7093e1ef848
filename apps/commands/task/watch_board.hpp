// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "apps/render/render.hpp"
#include "proto/task.pb.h"

#include <map>
#include <string>
#include <vector>

namespace coppice {

/// The tasks that are being watched, and how to draw them.
class watch_board {
public:
  // -- member types -----------------------------------------------------------

  struct summary {
    size_t waiting = 0;
    size_t running = 0;
    size_t succeeded = 0;
    size_t failed = 0;
    /// Mean progress of all tasks.
    double percent = 0;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit watch_board(const std::vector<std::string>& ids);

  // -- modifiers --------------------------------------------------------------

  /// Records the state of a task.
  /// @returns News for output without a terminal: another state, another
  ///          attempt, or ten percent more; empty if there is none.
  std::string update(const proto::Task& x, unix_ms now);

  // -- properties -------------------------------------------------------------

  /// Returns the ids of the tasks that have not ended.
  std::vector<std::string> unfinished() const;

  summary sum() const;

  /// Returns a line for each task that did not succeed: the reason, and how to
  /// learn more. If there are more than *most*, one line stands for the rest.
  std::vector<std::string> failures(size_t most, unix_ms now) const;

  /// Returns a line for each of the first *most* tasks that have a warning.
  std::vector<std::string> warnings(size_t most) const;

  /// Renders the lines of a screen: as many tasks as fit, running ones first,
  /// and a summary line.
  /// @param note Shown below the summary unless it is empty.
  std::vector<std::string> frame(const screen& size, unix_ms now,
                                 const std::string& note) const;

private:
  // -- member types -----------------------------------------------------------

  struct row {
    proto::Task task;
    /// State that the last line of `update` reported.
    int told_state = -1;
    uint32_t told_attempt = 0;
    int told_tenth = 0;
    /// When this attempt was first seen, and its progress at that time.
    uint32_t seen_attempt = 0;
    unix_ms seen_ms = 0;
    double seen_percent = 0;
  };

  /// Describes the speed of a task and its remaining time.
  static std::string pace(const row& x, unix_ms now);

  // -- member functions -------------------------------------------------------

  std::vector<size_t> visible(size_t room) const;

  std::string total_line(size_t columns) const;

  // -- member variables -------------------------------------------------------

  std::vector<row> rows_;

  std::map<std::string, size_t> index_;
};

/// Renders why a task has not succeeded, and how to learn more.
std::string failure_line(const proto::Task& x, unix_ms now);

/// Renders a task on one line with a bar, at most *columns* wide.
/// @param pace Its speed, see `watch_board::pace`; may be empty.
std::string render_watched(const proto::Task& x, size_t columns,
                           size_t id_width, unix_ms now,
                           const std::string& pace = {});

} // namespace coppice
