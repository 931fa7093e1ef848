// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Runs that wait for other runs of their flow or trigger. The leader decides
// which ones do; their rows record it for users, and for their timeouts.

#include "storage/state_machine/commands.hpp"

#include <algorithm>

namespace coppice::state_machine {

namespace {

/// Returns whether a job of a run is active, or was started or skipped in this
/// round.
bool has_had_turn(context ctx, const task_id& id, const proto::TaskRow& run) {
  auto found = run.job().waiting() + run.job().leased() > 0;
  auto jobs = parts_of(id, run);
  for_each_task(ctx.view, jobs.before(), id.product, [&](auto& job, auto& row) {
    if (found || !jobs.contains(job))
      return false;
    found = row.round() == run.attempt() && row.reason() != proto::LEFT_OUT;
    return true;
  });
  return found;
}

} // namespace

void apply_queue(context ctx, const proto::QueueCommand& command,
                 proto::QueueOutcome&) {
  for (auto& item : command.items()) {
    auto id = to_id(item.id());
    auto row = load_task(ctx, id);
    if (!row || !row->job().flow() || row->state() != proto::LEASED
        || row->attempt() != item.round() || row->job().queued_ms() != 0
        || has_had_turn(ctx, id, *row))
      continue;
    row->mutable_job()->set_queued_ms(std::max<int64_t>(ctx.now_ms, 1));
    store_task(ctx, id, *row);
    tell_run(ctx, id);
  }
}

void end_wait(context ctx, proto::TaskRow& run) {
  // Only earlier attempts can have used up time.
  auto used
    = run.tries() == 0 ? 0 : run.job().queued_ms() - run.first_leased_ms();
  run.set_first_leased_ms(ctx.now_ms - std::max<int64_t>(used, 0));
  run.set_leased_ms(ctx.now_ms);
  run.mutable_job()->clear_queued_ms();
  touch(ctx, run);
}

} // namespace coppice::state_machine
