// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the JOB_SCHEDULER that lifts the rules which make a task wait for
// a different node.

#include "actors/tasks/job_scheduler.hpp"
#include "runtime/os/log.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// How long workers take to find a new leader.
constexpr auto leader_discovery_time = std::chrono::seconds{2};

} // namespace

void job_scheduler_state::review_node_rules() {
  proto::Command command;
  auto now = self->clock().now();
  auto read = store->read([&](const table_view& view, uint64_t) {
    if (!has_node_rules(view))
      return;
    schedule_review();
    if (now < leads_since + leader_discovery_time)
      return;
    // Tasks of one class have the same rule.
    std::map<uint32_t, node_rule_info> known;
    *command.mutable_lift_rules() = rule_review.step(
      view, store->clock().at(now), [&](auto& row, auto& node) {
        auto [i, is_new] = known.try_emplace(row.task_class());
        if (is_new && load_class(view, row.task_class()))
          i->second = info_for_rule(row, node);
        return i->second;
      });
  });
  if (!read)
    log::error("{} cannot read which tasks wait for another node: {}",
               options.group, to_string(read.error()));
  if (command.lift_rules().items().empty())
    return;
  // No deadline: the replicator is in this process. If the command is lost, the
  // next check proposes it again.
  self->request(replicator, caf::infinite, std::move(command))
    .then([this](const proto::Outcome& x) { on_ready(ready_after(x)); },
          [](const caf::error&) {});
}

node_rule_info job_scheduler_state::info_for_rule(const proto::TaskRow& row,
                                                  const std::string& node) {
  node_rule_info out;
  auto usable
    = std::ranges::count_if(able_nodes(row.task_class()), [&](auto& x) {
        return !drained.contains(x) && (x == node || !quarantined.contains(x));
      });
  out.can_be_met = usable >= std::max(row.gang().nodes(), 1U);
  auto own = workers.lower_bound({node, 0});
  out.is_connected = own != workers.end() && own->first.node == node
                     && !down.contains(node) && !drained.contains(node);
  if (auto i = recovered_ms.find(node); i != recovered_ms.end())
    out.succeeded_ms = i->second;
  return out;
}

} // namespace coppice
