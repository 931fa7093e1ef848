// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/passing_rights.hpp"

#include "runtime/spec/task_files.hpp"
#include "runtime/text/duration.hpp"
#include "runtime/worker/folder_rules.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// Number of distributed jobs, runs and submitting tasks above a task that are
/// followed.
constexpr int max_ancestor_depth = 8;

/// A task that may take longer than this to stop does not fill gaps.
constexpr auto max_filler_stop_timeout = std::chrono::minutes{1};

} // namespace

task_traits time_limits_in(const proto::Timeouts& x) {
  task_traits out;
  for (auto limit : {to_milliseconds(x.attempt()), to_milliseconds(x.total())})
    if (limit.count() > 0)
      out.limit = std::min(out.limit, limit);
  if (x.has_stop())
    out.stop_timeout = to_milliseconds(x.stop());
  return out;
}

task_traits read_traits(const table_view& view, const task_id& id,
                        const proto::TaskRow& row) {
  auto out = time_limits_in(read_rules(view, id, row).timeouts());
  out.was_preempted = row.was_preempted();
  auto at = id;
  std::optional current{row};
  for (auto depth = 0; current && depth < max_ancestor_depth; ++depth) {
    if (current->parent() != 0) {
      at.sequence = current->parent();
      const task_id before{at.product, at.binding, at.sequence - 1};
      if (current->in_run() && out.ancestors.empty())
        out.is_alert
          |= !get_listed(view, task_list::alerts, before, at, 1).empty();
    } else if (auto& from = current->from_task(); current->has_from_task()) {
      at = {from.product(), from.binding(), from.sequence()};
      out.ancestors.push_back(at);
    } else {
      break;
    }
    current = get_task(view, at);
  }
  return out;
}

bool can_fill_gaps(const table_view& view, const task_id& id,
                   const proto::TaskRow& row, const proto::TaskSpec& spec) {
  // Others stop only after their next checkpoint, or their current call.
  auto stops_at_once
    = resumes(spec.exec())
      || (!get_checkpoint(view, id) && python_pool_in(spec).empty());
  return spec.exec().preemptible() && stops_at_once && !row.stays()
         && to_milliseconds(spec.timeouts().stop()) <= max_filler_stop_timeout;
}

std::string python_pool_in(const proto::TaskSpec& x) {
  return is_python_pool(x) ? x.name() : std::string{};
}

} // namespace coppice
