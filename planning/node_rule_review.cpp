// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/node_rule_review.hpp"

#include "runtime/task/attempt_ref.hpp"

#include <limits>

namespace coppice {

namespace {

/// Number of tasks that one step reads.
constexpr size_t max_scanned_rules = 500;

constexpr task_id after_all_tasks{std::numeric_limits<uint32_t>::max(), 0, 0};

} // namespace

bool should_lift_rule(const proto::NodeRule& x, const node_rule_info& info,
                      int64_t now_ms) {
  if (x.managers() != proto::NodeRule::ANY_MANAGER)
    return x.managers() == proto::NodeRule::NO_MANAGER && !info.can_be_met;
  auto is_over = now_ms >= x.until_ms();
  // Keep waiting for a busy node: on any other, the whole command would rerun.
  if (x.is_wanted())
    return !info.can_be_met && (info.is_connected || is_over);
  return !info.can_be_met || is_over || info.succeeded_ms >= x.failed_ms();
}

bool has_node_rules(const table_view& view) {
  return !get_listed(view, task_list::node_rules, {}, after_all_tasks, 1)
            .empty();
}

proto::LiftRulesCommand node_rule_review::step(const table_view& view,
                                               int64_t now_ms,
                                               const info_source& info_of) {
  auto ids = get_listed(view, task_list::node_rules, after_, after_all_tasks,
                        max_scanned_rules);
  after_ = ids.size() < max_scanned_rules ? task_id{} : ids.back();
  proto::LiftRulesCommand out;
  for (auto& id : ids) {
    auto row = get_task(view, id).value_or(proto::TaskRow{});
    auto node = get_node(view, row.node_rule().node());
    if ((node || row.node_rule().managers() != proto::NodeRule::ANY_MANAGER)
        && !should_lift_rule(row.node_rule(),
                             info_of(row, node ? node->name() : ""), now_ms))
      continue;
    auto& item = *out.add_items();
    assign_ref(*item.mutable_id(), id);
    item.set_attempt(row.attempt());
  }
  return out;
}

} // namespace coppice
