// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/run_progress.hpp"

#include "storage/rows/task_tables.hpp"

#include <algorithm>

namespace coppice {

namespace {

bool is_delayed_by_flow(const proto::TaskRow& job) {
  auto due = job.due_ms() == never_due_ms ? job.paused_due_ms() : job.due_ms();
  return job.state() == proto::WAITING && job.attempt() == 0
         && (due != 0 || job.reason() == proto::NEEDS_APPROVAL);
}

bool has_reached_node(const proto::Attempt& x) {
  return !x.node().empty() && x.reason() != proto::NEVER_STARTED
         && x.reason() != proto::REFUSED_BY_NODE;
}

/// @param row Row of a task, a distributed job or a run.
bool has_work_started(const table_view& view, const task_id& id,
                      const proto::TaskRow& row) {
  if (is_delayed_by_flow(row))
    return true;
  if (!row.has_job())
    return row.state() == proto::LEASED
           || (row.attempt() > 0
               && std::ranges::any_of(get_attempts(view, id),
                                      has_reached_node));
  auto parts = parts_of(id, row);
  auto found = false;
  for_each_task(view, parts.before(), id.product, [&](auto& part, auto& x) {
    if (!parts.contains(part))
      return false;
    found = has_work_started(view, part, x);
    return !found;
  });
  return found;
}

} // namespace

bool has_yet_to_start(const table_view& view, const task_id& id,
                      const proto::TaskRow& row) {
  return row.job().flow() && row.state() == proto::LEASED && row.attempt() == 1
         && !row.cancel_requested() && !has_work_started(view, id, row);
}

} // namespace coppice
