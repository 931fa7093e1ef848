// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/trigger/firing.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/state_machine/commands.hpp"

#include <string>

namespace coppice::state_machine {

namespace {

/// Returns whether the task may be forgotten. A part may be once its job or run
/// is gone or has other parts. The proposer looked at an older state: a user
/// may have retried the task since.
bool is_due(context ctx, const task_id& id, int64_t keep_ms) {
  auto row = get_task(ctx.view, id);
  if (row && row->parent() != 0)
    return !get_parent(ctx.view, id, *row);
  return row && has_ended(row->state())
         && ctx.now_ms - row->changed_ms() >= keep_ms;
}

/// Returns the key that a schedule gave to a run; empty if none did. It must
/// stay, so that the same run does not start again.
std::string firing_key_of(context ctx, const task_id& id) {
  auto row = get_task(ctx.view, id);
  if (!row || !row->job().flow() || row->parent() != 0)
    return {};
  auto spec = spec_reader{}.read(ctx.view, id);
  return spec && !day_of_firing(spec->idempotency_key()).empty()
           ? spec->idempotency_key()
           : "";
}

} // namespace

void apply_forget(context ctx, const proto::ForgetCommand& command,
                  proto::ForgetOutcome& outcome) {
  for (auto& ref : command.ids()) {
    auto id = to_id(ref);
    if (command.keep_ms() < 0 || !is_due(ctx, id, command.keep_ms())) {
      outcome.set_kept(outcome.kept() + 1);
      continue;
    }
    auto key = command.keep_firings() ? firing_key_of(ctx, id) : "";
    erase_task(ctx.view, id);
    if (!key.empty())
      put_key(ctx.view, id.product, key, id);
    outcome.set_forgotten(outcome.forgotten() + 1);
  }
  for (auto& x : command.keys()) {
    auto named = find_key(ctx.view, x.product(), x.key());
    if (named && !get_task(ctx.view, *named))
      erase_key(ctx.view, x.product(), x.key());
  }
}

} // namespace coppice::state_machine
