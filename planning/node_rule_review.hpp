// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// When the leader lifts the `NodeRule` of a task.

#include "storage/rows/task_tables.hpp"

#include <cstdint>
#include <functional>
#include <string>

namespace coppice {

/// What the leader knows about the node of a rule, and about the others.
struct node_rule_info {
  /// A node that meets the rule is connected, and is not drained.
  bool can_be_met = false;
  /// The node of the rule is connected, and is not drained.
  bool is_connected = false;
  /// When an attempt last succeeded on it after a failure, Unix time in
  /// milliseconds.
  int64_t succeeded_ms = 0;
};

/// Returns whether waiting is of no more use.
/// @param now_ms State time.
bool is_due_to_lift(const proto::NodeRule& x, const node_rule_info& info,
                    int64_t now_ms);

/// Returns whether a waiting task has a rule.
bool has_node_rules(const table_view& view);

/// Walks in steps over the tasks that have rules.
class node_rule_review {
public:
  /// Gets the row of a task, and the name of the node of its rule.
  using info_source
    = std::function<node_rule_info(const proto::TaskRow&, const std::string&)>;

  /// Returns the rules to lift among the next tasks.
  proto::LiftRulesCommand step(const table_view& view, int64_t now_ms,
                               const info_source& info_of);

private:
  task_id after_;
};

} // namespace coppice
