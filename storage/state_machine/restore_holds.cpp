// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/state_machine/restore_holds.hpp"

#include "runtime/flow/nested_flows.hpp"
#include "runtime/spec/spec_change.hpp"
#include "runtime/task/task_state.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/task_tables.hpp"

#include <algorithm>
#include <cstdint>

namespace coppice::state_machine {

namespace {

bool never_restarts(const proto::TaskSpec& x) {
  return x.retry().retry_on() == proto::RETRY_NEVER;
}

/// Returns whether a flow, or one nested in it, has a job that never restarts.
bool has_job_without_restart(const proto::Flow& x, const flow_finder& find) {
  auto has_one = [](const proto::Flow* flow) {
    return std::ranges::any_of(flow->jobs(), never_restarts,
                               &proto::FlowJob::task);
  };
  auto nested = nested_flows(x, find);
  return has_one(&x)
         || (nested && std::ranges::any_of(nested.value(), has_one));
}

/// Returns whether a job of a run may still start something that never
/// restarts.
bool may_start_without_restart(const table_view& view, const task_id& id,
                               const proto::FlowJob& x,
                               const flow_finder& find) {
  if (auto row = get_task(view, id); row && row->state() == proto::SUCCEEDED)
    return false;
  if (auto* flow = x.flow().empty() ? nullptr : find(x.flow()))
    return has_job_without_restart(*flow, find);
  auto spec = x.task();
  auto changed = get_change(view, id);
  for (auto& change : changed.for_turns())
    apply_change(change, spec);
  return never_restarts(spec);
}

bool must_be_held(const table_view& view, const task_id& id,
                  const proto::TaskRow& row) {
  if (!row.job().flow())
    return never_restarts(read_rules(view, id, row));
  auto spec = spec_reader{}.read(view, id).value_or(proto::TaskSpec{});
  auto find = finder_of(spec.flow());
  auto jobs = parts_of(id, row);
  uint32_t place = 0;
  return std::ranges::any_of(spec.flow().flow().jobs(), [&](auto& job) {
    return may_start_without_restart(view, jobs.at(place++), job, find);
  });
}

} // namespace

bool hold_after_restore(context ctx, const task_id& id) {
  auto row = load_task(ctx, id);
  if (!row || has_ended(row->state()) || row->paused() || is_held(ctx, id, *row)
      || !must_be_held(ctx.view, id, *row))
    return false;
  proto::HoldCommand command;
  set_id(*command.add_ids(), id);
  proto::HoldOutcome outcome;
  apply_hold(ctx, command, outcome);
  return !outcome.items(0).has_error();
}

} // namespace coppice::state_machine
