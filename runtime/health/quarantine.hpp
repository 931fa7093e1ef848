// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/task_id.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace coppice {

/// When a node is quarantined, and for how long.
struct quarantine_limits {
  /// Time within which an attempt must fail to count as failing fast.
  std::chrono::milliseconds fast{5'000};
  /// Different tasks that must fail fast in a row; 0 disables quarantine.
  size_t failures = 5;
  /// Length of the first quarantine; each failed trial doubles it.
  std::chrono::milliseconds backoff_min{30'000};
  std::chrono::milliseconds backoff_max{1'800'000};
  /// Maximum percentage of workers in quarantine, but at least one.
  uint32_t share_percent = 30;
};

/// Keeps tasks away from nodes on which everything fails fast: such a node is
/// always free, and would swallow the queue.
///
/// Pure; owned by whoever assigns attempts to nodes. Time is passed in. A node
/// is quarantined when several different tasks in a row failed fast on it
/// without a success in between. After a back-off it gets one attempt as a
/// trial. A success releases it, and so do a trial that runs for long and
/// users.
///
/// The tasks may be to blame instead. A task that also fails fast on another
/// node is no evidence against either, and releases a node that was quarantined
/// because of it, unless a trial has failed there as well. Never more than a
/// share of the workers are quarantined, and never all of them.
///
/// The pieces of a job share their mistakes. So a piece is evidence only while
/// its job seems to work on a node on which none of its pieces has failed.
class quarantine {
public:
  // -- member types -----------------------------------------------------------

  using time_point = std::chrono::steady_clock::time_point;

  /// An attempt that failed by itself: it was not cancelled, refused by its
  /// node, or lost with its node.
  struct failure {
    std::string node;
    task_id task;
    std::chrono::milliseconds ran_for{0};
    /// Why it failed, as a human-readable clause.
    std::string why;
    /// For a piece: its distributed job.
    std::optional<task_id> job{};
    /// For a piece: the nodes on which its job may be working.
    std::vector<std::string> witnesses{};
  };

  enum class standing : uint8_t {
    /// It may get attempts.
    open,
    /// It gets no attempts.
    closed,
    /// It may get one attempt, as a trial.
    trial_due,
    /// It is running its trial and gets nothing else.
    on_trial,
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit quarantine(quarantine_limits limits);

  // -- modifiers --------------------------------------------------------------

  /// Records a failure.
  /// @param workers Number of nodes that could have run the task.
  /// @returns Whether this put the node in quarantine.
  bool failed(const failure& x, size_t workers, time_point now);

  /// Records that an attempt succeeded on *node*, which releases it.
  /// @returns Whether it was quarantined.
  bool succeeded(const std::string& node);

  /// Records that an attempt of *task* on *node* ended in a way that says
  /// nothing about the node. If it was the trial, another one is due.
  void ended(const std::string& node, const task_id& task);

  /// Records that an attempt of *task* is the trial that was due on *node*.
  void begin_trial(const std::string& node, const task_id& task,
                   time_point now);

  /// Releases *node* if its trial has run for too long to fail fast.
  /// @returns Whether it did.
  bool release_after_long_trial(const std::string& node, time_point now);

  /// Releases *node*, because a user asked for it or because it is gone.
  /// @returns Whether it was quarantined.
  bool release(const std::string& node);

  // -- properties -------------------------------------------------------------

  standing judge(const std::string& node, time_point now) const;

  /// Returns when the trial of *node* is due, if it waits for one.
  std::optional<time_point> until(const std::string& node) const;

  /// Returns how many nodes are quarantined.
  size_t size() const {
    return quarantined_;
  }

  /// Explains to users why *node* gets no attempts and what happens next, one
  /// sentence each; empty if nothing speaks against it.
  std::vector<std::string> explain(const std::string& node,
                                   time_point now) const;

private:
  // -- member types -----------------------------------------------------------

  struct record {
    /// Fast failures of different tasks, the last one at the end.
    std::vector<failure> evidence;
    /// Length of the current quarantine; zero if it is not quarantined.
    std::chrono::milliseconds backoff{0};
    time_point until;
    std::optional<task_id> trial;
    time_point trial_began;
  };

  // -- member functions -------------------------------------------------------

  /// Returns whether *x* speaks against its node.
  bool add_evidence(const failure& x);

  /// Records that a piece has failed fast.
  /// @returns Whether its job is to blame, and no longer counts against nodes.
  bool blame_job(const failure& x);

  void blame_task(const task_id& task);

  void drop_evidence(const std::string& node, const task_id& task);

  void close(record& x, std::chrono::milliseconds backoff, time_point now);

  bool may_close(size_t workers) const;

  // -- member variables -------------------------------------------------------

  quarantine_limits limits_;

  /// Nodes with evidence against them.
  std::map<std::string, record> records_;

  /// Nodes that the tasks are evidence against.
  std::unordered_map<task_id, std::string> tasks_;

  /// The latest tasks that have failed fast on two nodes.
  std::unordered_set<task_id> bad_tasks_;
  std::deque<task_id> bad_task_order_;

  /// For each node: the jobs whose pieces have failed fast on it since its last
  /// success.
  std::map<std::string, std::set<task_id>> failed_jobs_;

  size_t quarantined_ = 0;
};

} // namespace coppice
