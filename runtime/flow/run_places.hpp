// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/task_id.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// Limits how many runs of a flow or trigger are active at a time, like a
/// semaphore. Each active run holds one *place*. A free place goes to the
/// oldest run that waits for it.
class run_places {
public:
  /// The concurrency limit of one run. Each run has its own, because the
  /// definition may change between two runs.
  struct limit {
    /// Names the flow or trigger.
    std::string of;
    /// Maximum number of active runs.
    size_t most = 0;
  };

  /// Returns the limits that apply to a run, in the order in which it takes its
  /// places.
  /// @param trigger Empty if no trigger keeps the run from overlapping others.
  /// @param flow The limit of its flow; none if *most* is 0.
  static std::vector<limit> limits_of(const std::string& trigger, limit flow);

  // -- modifiers --------------------------------------------------------------

  /// Makes a run wait for a place, unless it has one.
  void enqueue_run(const limit& x, const task_id& run);

  /// Gives a run a place, even if none is free.
  void take(const limit& x, const task_id& run);

  /// Frees the place of a run, or takes it out of the queue until it is
  /// enqueued again. The run still counts in `runs`.
  void step_aside(const limit& x, const task_id& run);

  /// Forgets a run.
  void leave(const limit& x, const task_id& run);

  // -- properties -------------------------------------------------------------

  bool has_place(const limit& x, const task_id& run) const;

  /// Returns the run that may take a place now, if there is one.
  std::optional<task_id> next(const limit& x) const;

  /// Returns all runs, with or without a place.
  const std::set<task_id>& runs(const limit& x) const {
    return line_of(x).all;
  }

  size_t count_without_place(const limit& x) const {
    return line_of(x).all.size() - line_of(x).active.size();
  }

private:
  struct line {
    std::set<task_id> all;
    std::set<task_id> active;
    /// The queued runs, by their concurrency limit. No set is empty.
    std::map<size_t, std::set<task_id>> waiting;
  };

  const line& line_of(const limit& x) const;

  std::map<std::string, line> lines_;
};

} // namespace coppice
