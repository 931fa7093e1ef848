// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What becomes of the work of an attempt that has ended.

#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/task/lost_time.hpp"
#include "storage/rows/regeneration_tables.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>
#include <string>

namespace coppice::state_machine {

namespace {

void record_regeneration(context ctx, const task_id& id,
                         const proto::Attempt& attempt,
                         proto::RegenerationRow row, bool has_progress) {
  row.set_node(attempt.node());
  if (!check_regeneration(row) || row.steps_size() != 1) {
    row.Clear();
    row.set_node(attempt.node());
    row.add_steps()->set_at_ms(ctx.date_ms);
  }
  row.set_incarnation(attempt.incarnation());
  row.set_task(to_string(id));
  row.set_attempt(attempt.number());
  row.set_phase(proto::CAPTURE);
  row.mutable_steps(0)->set_phase(proto::CAPTURE);
  row.set_ended_ms(ctx.date_ms);
  row.set_outcome(has_progress ? proto::REGENERATED : proto::NOT_CURED);
  row.set_why(has_progress ? "" : "it saved nothing new");
  append_regeneration(ctx.view, std::move(row), max_regenerations);
}

/// Returns whether the program itself has failed, as it may over a file that
/// was copied while it was half written.
bool may_blame_checkpoint(const proto::Attempt& x) {
  return x.reason() == proto::ATTEMPT_FAILED && x.exit_status() != 0
         && cause_of_loss(x) == "failed";
}

/// Returns the running time between a checkpoint and the one before it.
int64_t work_in(context ctx, const task_id& id,
                const proto::CheckpointHead& x) {
  auto saver = get_attempt(ctx.view, id, x.attempt());
  if (!saver || !keeps_accounts(ctx))
    return 0;
  return std::max<int64_t>(
    x.saved_ms() - std::max(x.before().saved_ms(), saver->leased_ms()), 0);
}

} // namespace

void drop_checkpoints(context ctx, const task_id& id) {
  erase_checkpoint(ctx.view, id);
  erase_chunks(ctx.view, id, [](auto&) { return true; });
}

void settle_work(context ctx, const task_id& id, proto::TaskRow& row,
                 const proto::FinishCommand::Item& item, proto::Attempt& out) {
  if (!item.started())
    return;
  auto head = get_checkpoint(ctx.view, id);
  auto has_saved = head && head->attempt() == row.attempt();
  auto has_progress = has_saved && head->is_progress();
  // By the date, because commands work on while there is no leader.
  auto safe_ms = std::max(lease_date_of(row), has_saved ? head->saved_ms() : 0);
  if (head && head->has_before() && !has_progress
      && may_blame_checkpoint(out)) {
    put_checkpoint(ctx.view, id, head->before());
    out.set_fell_back(true);
    safe_ms -= work_in(ctx, id, *head);
  }
  if (safe_ms < out.ended_ms()) {
    out.set_lost_ms(static_cast<uint64_t>(out.ended_ms() - safe_ms));
    count_lost(ctx.view, cause_of_loss(out), out.lost_ms());
  }
  if (out.reason() == proto::PREEMPTED && keeps_accounts(ctx)) {
    row.set_was_preempted(true);
    row.set_stays(!item.checkpoint_refused().empty());
  }
  if (out.reason() != proto::TASK_REGENERATED)
    return;
  record_regeneration(ctx, id, out, item.regeneration(), has_progress);
  if (item.regeneration().cause() != proto::ASKED) {
    row.set_spared(row.spared() + 1);
    row.set_stopped_in_vain(!has_progress);
    grow_ram(ctx, id, row);
  }
}

void warn_wholes(context ctx, const task_id& id, const proto::TaskRow& row,
                 const proto::Attempt& x) {
  auto at = id;
  for (auto* part = &row; auto* whole = find_whole(ctx, at, *part);
       part = whole) {
    if (whole->warning().empty())
      whole->set_warning("task " + to_string(id) + ": " + x.warning());
    at = job_of(at, *part);
  }
}

} // namespace coppice::state_machine
