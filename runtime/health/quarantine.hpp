// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/health/failure_evidence.hpp"
#include "runtime/task/task_id.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// When a node is quarantined, and for how long.
struct quarantine_limits {
  /// Minimum time for which a trial must run to release its node, and maximum
  /// time for which a suspected node waits for its witnesses.
  std::chrono::milliseconds fast{5'000};
  /// Different tasks that must fail in a row; 0 disables quarantine.
  size_t failures = 5;
  /// Length of the first quarantine; each failed trial doubles it.
  std::chrono::milliseconds backoff_min{30'000};
  std::chrono::milliseconds backoff_max{1'800'000};
  /// Maximum percentage of workers in quarantine, but at least one.
  uint32_t share_percent = 30;
};

/// Keeps tasks away from nodes on which everything fails: such a node is always
/// free, and would swallow the queue.
///
/// Pure; owned by whoever assigns attempts to nodes. Time is passed in. A node
/// is quarantined when `failure_evidence` blames it, and released if that
/// evidence is refuted before a trial has failed. After a back-off it gets one
/// attempt as a trial. A success releases it, and so do a trial that outlasts
/// the failures, and users. Never more than a share of the workers are
/// quarantined, and never all of them.
class quarantine {
public:
  // -- member types -----------------------------------------------------------

  using time_point = std::chrono::steady_clock::time_point;

  using failure = failure_evidence::failure;

  enum class standing : uint8_t {
    /// It may get attempts.
    open,
    /// It is not quarantined, but gets no attempts for a moment, until work on
    /// other nodes shows whether its failures are its own.
    suspected,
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

  /// Records a failure. `update` draws the conclusions.
  /// @returns Whether it was the node's trial.
  bool failed(const failure& x, time_point now);

  /// Records that an attempt succeeded on *node*, which releases it.
  /// @returns Whether the node has had a failure since its last success.
  bool succeeded(const std::string& node, const task_id& task, time_point now);

  /// Records that an attempt of *task* on *node* ended in a way that says
  /// nothing about the node. If it was the trial, another one is due.
  void ended(const std::string& node, const task_id& task, time_point now);

  /// Records that an attempt of *task* is the trial that was due on *node*.
  void begin_trial(const std::string& node, const task_id& task,
                   time_point now);

  /// Quarantines and releases nodes. Call it after failures, and regularly
  /// while `needs_updates` holds.
  void update(time_point now);

  /// Releases *node*, because a user asked for it or because it is gone.
  /// @returns Whether it was quarantined.
  bool release(const std::string& node);

  // -- properties -------------------------------------------------------------

  standing judge(const std::string& node, time_point now) const;

  bool contains(const std::string& node) const {
    return records_.contains(node);
  }

  /// Returns the nodes that are not `open`.
  std::set<std::string> withheld() const;

  bool needs_updates() const {
    return !records_.empty() || !diverted_.empty()
           || !evidence_.suspects().empty();
  }

  /// Explains to users why *node* gets no attempts and what happens next, one
  /// sentence each; empty if nothing speaks against it.
  std::vector<std::string> explain(const std::string& node,
                                   time_point now) const;

private:
  // -- member types -----------------------------------------------------------

  struct record {
    failure_evidence::summary cause;
    /// Length of the current quarantine.
    std::chrono::milliseconds backoff{0};
    time_point until;
    std::optional<task_id> trial{};
    time_point trial_began{};
    bool has_failed_trial = false;
  };

  /// Sends the next tasks to other nodes, so that they can become witnesses.
  struct diversion {
    uint32_t product = 0;
    time_point until;
  };

  // -- member functions -------------------------------------------------------

  bool may_close(size_t workers) const;

  // -- member variables -------------------------------------------------------

  quarantine_limits limits_;

  failure_evidence evidence_;

  /// The quarantined nodes.
  std::map<std::string, record> records_;

  std::map<std::string, diversion> diverted_;

  std::set<std::string> suspected_;
};

} // namespace coppice
