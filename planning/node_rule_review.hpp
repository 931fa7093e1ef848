// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Decides when the leader removes a `NodeRule`, which binds a task's next
// attempt to a node or keeps it off that node.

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
  /// When an attempt last succeeded on the rule's node after a failure, Unix
  /// time in milliseconds.
  int64_t succeeded_ms = 0;
};

/// Returns whether a rule should be removed, because waiting for a node that
/// meets it no longer helps.
/// @param now_ms State time.
bool should_lift_rule(const proto::NodeRule& x, const node_rule_info& info,
                      int64_t now_ms);

/// Returns whether any waiting task has a `NodeRule`.
bool has_node_rules(const table_view& view);

/// Scans the tasks that have a `NodeRule` in batches, to find rules to remove.
class node_rule_review {
public:
  /// Returns the node info, given a task's row and the name of its rule's node.
  using info_source
    = std::function<node_rule_info(const proto::TaskRow&, const std::string&)>;

  /// Scans the next batch of tasks, and returns the rules to remove.
  proto::LiftRulesCommand step(const table_view& view, int64_t now_ms,
                               const info_source& info_of);

private:
  /// The last task that was scanned.
  task_id after_;
};

} // namespace coppice
