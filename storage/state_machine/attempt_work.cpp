// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Handles the checkpoints and lost time of an attempt that has ended.

#include "runtime/health/regeneration/regeneration_rules.hpp"
#include "runtime/task/lost_time.hpp"
#include "runtime/task/retry_policy.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/regeneration_tables.hpp"
#include "storage/rows/reusable_work.hpp"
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

/// Returns whether the program itself has failed, which may be caused by a
/// checkpoint file that was copied while half written.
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
    written_ms_of(x) - std::max(written_ms_of(x.before()), saver->leased_ms()),
    0);
}

/// Counts a failure against the current checkpoint, and swaps it with the
/// task's other checkpoint if that one is more likely to work.
/// @param only_counts The next attempt starts from a failure copy.
/// @returns Whether the task has fallen back to the older one.
bool blame_checkpoint(context ctx, const task_id& id, proto::TaskRow& row,
                      proto::CheckpointHead head, bool only_counts) {
  auto next = head.before();
  if (get_format(ctx.view) < offers_format) {
    put_checkpoint(ctx.view, id, next);
    return true;
  }
  // After an orderly stop the files are whole, so the cause is likely
  // elsewhere. The same holds once the older checkpoint has failed, too.
  auto is_trusted = head.info().is_orderly() || next.is_fallback();
  head.set_failures(head.failures() + 1);
  if (only_counts
      || (!head.is_fallback() && is_trusted && head.failures() < 2)) {
    put_checkpoint(ctx.view, id, head);
    return false;
  }
  head.clear_before();
  head.clear_failures();
  next.set_is_fallback(!head.is_fallback());
  *next.mutable_before() = head;
  put_checkpoint(ctx.view, id, next);
  // The folders of earlier attempts may contain the same bad files.
  row.set_discarded_until(row.attempt());
  return next.is_fallback();
}

} // namespace

void drop_checkpoints(context ctx, const task_id& id, proto::TaskRow& row) {
  erase_checkpoint(ctx.view, id);
  erase_chunks(ctx.view, id, [](auto&) { return true; });
  if (get_format(ctx.view) >= offers_format)
    row.set_discarded_until(last_number(row));
}

void set_checkpoint_aside(context ctx, const task_id& id) {
  auto head = get_checkpoint(ctx.view, id);
  if (!head)
    return;
  head->clear_before();
  erase_discarded_chunks(ctx.view, id);
  for (uint32_t i = 0; i < head->chunks(); ++i)
    put_chunk(
      ctx.view, id, discarded_name, i,
      std::string{get_chunk(ctx.view, id, {head->attempt(), head->version()}, i)
                    .value_or("")});
  change_task_files(ctx.view, id, [&](auto& row) {
    row.set_checkpoint_discarded(head->tree());
  });
  auto changed = get_change(ctx.view, id);
  *changed.mutable_discarded() = std::move(*head);
  put_change(ctx.view, id, changed);
}

bool has_saved_progress(context ctx, const task_id& id,
                        const proto::TaskRow& row) {
  auto head = get_checkpoint(ctx.view, id);
  return head && head->attempt() == row.attempt() && head->is_progress();
}

bool is_disks_fault(context ctx, const proto::TaskRow& row,
                    const proto::FinishCommand::Item& item) {
  return item.is_disk_full() && row.full_disks() < max_full_disks
         && get_format(ctx.view) >= changes_format;
}

void set_futile_restarts(context ctx, const task_id& id, proto::TaskRow& row,
                         uint32_t n) {
  if (n >= min_futile_restarts)
    put_listed(ctx.view, task_list::restarting, id);
  else if (row.futile_restarts() >= min_futile_restarts)
    erase_listed(ctx.view, task_list::restarting, id);
  row.set_futile_restarts(n);
}

void settle_work(context ctx, const task_id& id, proto::TaskRow& row,
                 const proto::FinishCommand::Item& item, proto::Attempt& out) {
  auto head = get_checkpoint(ctx.view, id);
  if (head && get_format(ctx.view) >= safe_defaults_format) {
    auto& mark = *out.mutable_checkpoint_output();
    mark.set_attempt(head->attempt());
    // A start from an empty checkpoint looks like a takeover while it runs.
    if (head->info().has_output_bytes() && head->size() > 0)
      mark.set_bytes(head->info().output_bytes());
  }
  if (!item.started())
    return;
  auto has_saved = head && head->attempt() == row.attempt();
  auto has_progress = has_saved && head->is_progress();
  // Uses dates, because commands keep running while there is no leader.
  auto safe_ms
    = std::max(lease_date_of(row), has_saved ? written_ms_of(*head) : 0);
  auto has_failed_itself
    = may_blame_checkpoint(out) && !is_disks_fault(ctx, row, item);
  auto copy
    = has_failed_itself ? count_failure_for_copy(ctx, id, row) : std::nullopt;
  auto continues = copy && copy->head().attempt() == row.attempt()
                   && !copy->is_suspect() && !copy->head().info().needs_retry();
  if (continues)
    safe_ms = std::max(safe_ms, written_ms_of(copy->head()));
  // A failure from a copy says nothing about a checkpoint that has never
  // failed.
  if (head && head->has_before() && !has_progress && has_failed_itself
      && !item.taken_over().is_ahead()
      && !(copy && copy->is_in_use() && head->failures() == 0)
      && blame_checkpoint(ctx, id, row, *head, continues)) {
    out.set_fell_back(true);
    safe_ms -= work_in(ctx, id, *head);
  }
  if (safe_ms < out.ended_ms()
      && !(has_progress && out.reason() == proto::CONTINUED)) {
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
  // A node that adopted the command while it was stopping does not know why it
  // was regenerated.
  auto is_unknown
    = !item.has_regeneration() && get_format(ctx.view) >= offers_format;
  if (item.regeneration().cause() != proto::ASKED && !is_unknown) {
    row.set_spared(row.spared() + 1);
    row.set_stopped_in_vain(!has_progress);
    grow_ram(ctx, id, row);
  }
}

void warn_wholes(context ctx, const task_id& id, const proto::TaskRow& row,
                 const proto::Attempt& x) {
  auto name
    = row.piece_name().empty() ? "" : " (piece " + row.piece_name() + ")";
  auto at = id;
  for (auto* part = &row; auto* whole = find_whole(ctx, at, *part);
       part = whole) {
    if (whole->warning().empty())
      whole->set_warning("task " + to_string(id) + name + ": " + x.warning());
    at = job_of(at, *part);
  }
}

} // namespace coppice::state_machine
