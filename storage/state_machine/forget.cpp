// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/backfill/run_summary.hpp"
#include "runtime/trigger/firing.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/file_rows.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/rows/work_rows.hpp"
#include "storage/state_machine/commands.hpp"

#include <optional>
#include <string>

namespace coppice::state_machine {

namespace {

/// Returns whether the task may be forgotten. A part may be once its job or run
/// is gone or has other parts. The proposer looked at an older state: a user
/// may have retried the task since.
bool is_due(context ctx, const task_id& id, const proto::ForgetCommand& x) {
  auto row = get_task(ctx.view, id);
  if (row && row->parent() != 0)
    return !get_keeper(ctx.view, id, *row);
  auto keep_ms = x.keep_ms();
  if (auto own = x.success_keep_ms().find(id.product);
      own != x.success_keep_ms().end() && row
      && row->state() == proto::SUCCEEDED)
    keep_ms = own->second;
  return row && has_ended(row->state())
         && ctx.now_ms - row->changed_ms() >= std::max(keep_ms, row->keep_ms());
}

/// What stays of a run that a trigger started, so that it does not start again.
struct firing_mark {
  std::string key;
  proto::RunSummary run;
};

std::optional<firing_mark> firing_mark_of(context ctx, const task_id& id) {
  auto row = get_task(ctx.view, id);
  if (!row || !row->job().flow() || row->parent() != 0)
    return std::nullopt;
  auto spec = spec_reader{}.read(ctx.view, id);
  if (!spec || day_of_firing(spec->idempotency_key()).empty())
    return std::nullopt;
  return firing_mark{spec->idempotency_key(),
                     summarize_run(*spec, row->state())};
}

} // namespace

void apply_forget(context ctx, const proto::ForgetCommand& command,
                  proto::ForgetOutcome& outcome) {
  for (auto& ref : command.ids()) {
    auto id = to_id(ref);
    if (command.keep_ms() < 0 || !is_due(ctx, id, command)) {
      outcome.set_kept(outcome.kept() + 1);
      continue;
    }
    auto mark = command.keep_firings() ? firing_mark_of(ctx, id) : std::nullopt;
    auto row = get_task(ctx.view, id);
    if (row->has_dependencies())
      for (auto& x : get_dependencies(ctx.view, id))
        erase_dependency(ctx.view, x);
    if (row->keeps_dependencies())
      for (auto& x : get_satisfied_dependencies(ctx.view, id))
        erase_satisfied_dependency(ctx.view, x);
    if (row->is_indexed()) {
      index_names(ctx, id, *row, get_spec(ctx.view, id).value_or(""), -1);
      index_state(ctx, id, *row, proto::TASK_STATE_UNSPECIFIED);
    }
    if (row->in_run())
      erase_former_pieces(ctx.view, id);
    erase_task(ctx.view, id);
    if (mark && command.keep_summaries())
      put_key(ctx.view, id.product, mark->key, id, mark->run);
    else if (mark)
      put_key(ctx.view, id.product, mark->key, id);
    outcome.set_forgotten(outcome.forgotten() + 1);
  }
  for (auto& ref : command.expired_keys())
    if (auto id = to_id(ref); is_due(ctx, id, command))
      erase_key(ctx.view, id, get_spec(ctx.view, id).value_or(""));
  if (command.has_freed())
    put_freed_files(ctx.view, command.freed());
  for (auto number : command.classes())
    retire_class(ctx.view, number);
  for (auto& name : command.nodes())
    if (auto node = find_node(ctx.view, name);
        node && get_format(ctx.view) >= fleets_format
        && get_live(ctx.view, node->number).empty())
      erase_node(ctx.view, name, node->number);
  for (auto& x : command.keys()) {
    auto named = find_key(ctx.view, x.product(), x.key());
    if (named && !get_task(ctx.view, *named))
      erase_key(ctx.view, x.product(), x.key());
  }
}

} // namespace coppice::state_machine
