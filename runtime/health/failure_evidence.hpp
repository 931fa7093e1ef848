// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/task_id.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

namespace coppice {

/// Decides whether failures are the fault of their node, or of the work.
///
/// Pure; time is passed in. A failure counts against its node only if it has a
/// *witness*: an attempt of the same product on another node that succeeds, or
/// runs clearly longer than the failures took. It stops counting if the witness
/// fails after all. A success on the node clears all its failures.
class failure_evidence {
public:
  // -- member types -----------------------------------------------------------

  using time_point = std::chrono::steady_clock::time_point;

  using duration = std::chrono::milliseconds;

  /// An attempt that a node holds.
  struct running_attempt {
    task_id task;
    time_point began;
    /// It began before the failed task was submitted, so it cannot show that
    /// this task would have worked.
    bool is_earlier = false;
  };

  /// An attempt that failed by itself: it was not cancelled, refused by its
  /// node, or lost with its node.
  struct failure {
    std::string node;
    task_id task;
    duration ran_for{0};
    /// Why it failed, as a human-readable clause.
    std::string why;
    /// The nodes that could have run the task.
    std::set<std::string> able;
    /// Returns the attempts of the task's product on a node, except the ranks
    /// of the task's own gang.
    std::function<std::vector<running_attempt>(const std::string&)> running_on;
    /// Number of nodes that the task takes.
    size_t nodes = 1;
  };

  /// What is known against a node.
  struct summary {
    /// Failures in a row that count against it.
    size_t counted = 0;
    /// It takes this many to blame the node.
    size_t needed = 0;
    /// Number of nodes that could have run the last task.
    size_t able = 0;
    duration longest{0};
    time_point last_failure;
    /// Of the last failure that counts: its cause, and the node of its witness.
    std::string why;
    std::string witness;
  };

  // -- constructors, destructors, and assignment operators --------------------

  /// @param min_failures Different tasks that must fail in a row; 0 ignores
  /// all.
  explicit failure_evidence(size_t min_failures);

  // -- modifiers --------------------------------------------------------------

  /// @returns Whether enough tasks have failed on the node, but their product
  ///          has not been tried on the other nodes since.
  bool failed(const failure& x, time_point now);

  /// @returns Whether the node has had a failure since its last success.
  bool succeeded(const std::string& node, const task_id& task, time_point now);

  /// Records an end that says nothing about its node.
  void ended(const task_id& task, time_point now);

  /// Counts the failures on *node* whose witnesses have run for long enough.
  /// Clears all instead if one of the node's own attempts has.
  void update(const std::string& node, time_point now);

  /// Drops the failures on *node*.
  void clear(const std::string& node);

  // -- properties -------------------------------------------------------------

  /// Returns the nodes that are to blame if all their witnesses hold.
  const std::set<std::string>& suspects() const {
    return suspects_;
  }

  summary summarize(const std::string& node) const;

private:
  // -- member types -----------------------------------------------------------

  struct witness {
    std::string node;
    /// Absent if it had succeeded before the failure was recorded.
    std::optional<running_attempt> attempt;
  };

  struct entry {
    task_id task;
    time_point began;
    duration ran_for{0};
    std::string why;
    witness shown_by;
    bool counts = false;
  };

  /// How the attempts of one product have ended on one node.
  struct history {
    /// Failures since the last success.
    size_t streak = 0;
    /// One bit for each end up to the last success; failures are set.
    uint16_t recent = 0;
    std::optional<time_point> succeeded_at;
    time_point failed_at;
  };

  struct record {
    std::map<uint32_t, history> products;
    /// Failures with a witness since the last success, oldest first.
    std::vector<entry> entries;
    size_t needed = 0;
    size_t able = 0;
    std::optional<time_point> failed_at;
    /// The node's oldest attempt that began with the failures, or later.
    std::optional<running_attempt> survivor;
    time_point seen_at;
  };

  // -- member functions -------------------------------------------------------

  const history& history_of(const std::string& node, uint32_t product) const;

  /// Returns whether the task has failed on another node, too.
  bool blame_task(const failure& x);

  /// Drops the failures on other nodes that *x* explains better.
  void refute(const failure& x, bool is_bad_task);

  bool fails_elsewhere(const failure& x, time_point now) const;

  /// @param since Successes before this time prove nothing.
  std::optional<witness> find_witness(const failure& x, time_point since,
                                      time_point now) const;

  size_t failures_needed(const failure& x) const;

  void add(const failure& x, witness shown_by, time_point now);

  /// Decides on the failures whose witness was *task*, which has ended.
  void end_witness(const task_id& task, bool has_succeeded);

  /// Must be called after the entries of a node have changed.
  void recount(const std::string& node, record& x);

  /// Returns the record of a node, and now and then forgets idle nodes.
  record& touch(const std::string& node, time_point now);

  // -- member variables -------------------------------------------------------

  size_t min_failures_;

  std::map<std::string, record> records_;

  /// The nodes that have entries.
  std::set<std::string> accused_;

  std::set<std::string> suspects_;

  /// Running witnesses and survivors, and the nodes whose records name them.
  std::unordered_map<task_id, std::set<std::string>> watched_;

  /// Where the latest tasks have failed; empty if on several nodes.
  std::unordered_map<task_id, std::string> failed_on_;
  std::deque<task_id> failed_order_;

  time_point next_pruning_;
};

} // namespace coppice
