// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Decides when a task resumes from the files that a failed command has left.

#include "storage/rows/failure_copies.hpp"

#include "runtime/spec/task_files.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>

namespace coppice::state_machine {

namespace {

/// Returns whether a user has retried a task, or a job or run that contains it.
bool was_retried_since(context ctx, task_id id, const proto::TaskRow& row,
                       int64_t date_ms) {
  for (auto* part = &row; part;) {
    if (std::ranges::any_of(part->actions(), [&](auto& x) {
          return x.kind() == proto::TaskAction::RETRIED && x.at_ms() >= date_ms;
        }))
      return true;
    auto* whole = find_whole(ctx, id, *part);
    id = job_of(id, *part);
    part = whole;
  }
  return false;
}

bool may_start_from(context ctx, const task_id& id, const proto::TaskRow& row,
                    const proto::FailureCopy& x) {
  // A change may have removed the cause of the failure, or `--resume`.
  if (row.outdated_until() >= x.head().attempt())
    if (auto spec = spec_reader{}.read(ctx.view, id);
        !spec || !resumes(spec->exec()))
      return false;
  return (!x.is_suspect() || row.outdated_until() >= x.failed_attempt())
         && (!x.head().info().needs_retry()
             || was_retried_since(ctx, id, row, x.failed_ms()));
}

} // namespace

void add_failure_copy(context ctx, const task_id& id,
                      proto::CheckpointHead head) {
  auto row = load_task(ctx, id);
  auto x = get_failure_copy(ctx.view, id).value_or(proto::FailureCopy{});
  if (!row || x.head().attempt() == head.attempt())
    return;
  auto last = get_checkpoint(ctx.view, id);
  auto began_ms = std::max(lease_date_of(*row), last ? last->saved_ms() : 0);
  auto work_ms = std::max<int64_t>(ctx.date_ms - began_ms, 0)
                 + (x.is_in_use() ? x.work_ms() : 0);
  if (work_ms < x.work_ms())
    return;
  *x.mutable_head() = std::move(head);
  x.set_work_ms(work_ms);
  x.set_failed_ms(ctx.date_ms);
  x.clear_is_suspect();
  put_failure_copy(ctx.view, id, x);
}

std::optional<proto::FailureCopy>
count_failure_for_copy(context ctx, const task_id& id,
                       const proto::TaskRow& row) {
  auto x = get_failure_copy(ctx.view, id);
  if (!x)
    return x;
  x->set_failed_attempt(row.attempt());
  x->set_failed_ms(ctx.date_ms);
  // Starting from scratch is the better bet only if nothing changes any more.
  x->set_is_suspect(
    x->is_in_use()
    && (x->head().attempt() != row.attempt() || get_checkpoint(ctx.view, id)));
  put_failure_copy(ctx.view, id, *x);
  return x;
}

std::optional<proto::CheckpointHead>
choose_checkpoint(context ctx, const task_id& id, const proto::TaskRow& row) {
  auto head = get_checkpoint(ctx.view, id);
  auto x = get_failure_copy(ctx.view, id);
  if (!x)
    return head;
  x->set_is_in_use(may_start_from(ctx, id, row, *x));
  put_failure_copy(ctx.view, id, *x);
  if (!x->is_in_use())
    return head;
  if (head) {
    head->clear_before();
    *x->mutable_head()->mutable_before() = std::move(*head);
  }
  return x->head();
}

} // namespace coppice::state_machine
