// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/tracking/node_results.hpp"

#include "storage/rows/gang_rows.hpp"
#include "storage/rows/task_tables.hpp"

#include <chrono>

namespace coppice {

std::vector<rank_result>
results_of_gang(const table_view& view, const attempt_key& gang,
                const proto::FinishCommand::Item& deciding) {
  std::vector<rank_result> out;
  auto row = get_task(view, gang.task);
  auto whole = get_attempt(view, gang.task, gang.attempt);
  if (!row || !whole)
    return out;
  auto nodes = static_cast<uint32_t>(whole->nodes_size());
  // The record names the nodes only after the last rank has ended.
  if (nodes == 0)
    return out;
  for (auto& id : ranks_of(gang.task, *row, nodes))
    if (auto own = get_attempt(view, id, gang.attempt)) {
      auto says = node_evidence::nothing;
      if (whole->outcome() == proto::SUCCEEDED
          && own->outcome() == proto::SUCCEEDED)
        says = node_evidence::good;
      else if (own->node() == deciding.reporter())
        says = evidence_of(deciding);
      out.push_back({own->node(), id, says});
    }
  return out;
}

std::vector<failure_evidence::running_attempt>
comparable_attempts(const table_view& view, const task_id& failed,
                    const std::string& node, int64_t now_ms,
                    failure_evidence::time_point now) {
  std::vector<failure_evidence::running_attempt> out;
  auto found = find_node(view, node);
  auto live
    = found ? get_live(view, found->number) : std::vector<live_attempt>{};
  std::erase_if(live, [&](auto& x) { return x.id.product != failed.product; });
  auto row = live.empty() ? std::nullopt : get_task(view, failed);
  if (!row)
    return out;
  auto work = gang_of(failed, *row);
  if (work != failed)
    row = get_task(view, work).value_or(*row);
  for (auto& x : live)
    if (auto other = get_task(view, x.id);
        other && gang_of(x.id, *other) != work)
      out.push_back(
        {x.id, now - std::chrono::milliseconds{now_ms - other->leased_ms()},
         other->leased_ms() < row->submitted_ms()});
  return out;
}

} // namespace coppice
