// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What the tables record so that users can find tasks, and see what was done to
// them.

#include "runtime/spec/spec_check.hpp"
#include "runtime/text/utf8.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/change_rows.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/state_machine/work_turns.hpp"

namespace coppice::state_machine {

namespace {

constexpr int max_recorded_accesses = 100;

} // namespace

void index_names(context ctx, const task_id& id, const proto::TaskRow& row,
                 std::string_view spec, int change) {
  if (!row.is_indexed())
    return;
  if (!row.owner().empty())
    ctx.effects.index[{owner_term(row.owner()), block_of(id)}] += change;
  if (auto name = peek_name(spec); !name.empty())
    ctx.effects.index[{name_term(name), block_of(id)}] += change;
}

void index_state(context ctx, const task_id& id, const proto::TaskRow& row,
                 proto::TaskState to) {
  if (!row.is_indexed())
    return;
  if (row.state() != proto::TASK_STATE_UNSPECIFIED)
    --ctx.effects.index[{state_term(row.state()), block_of(id)}];
  if (to != proto::TASK_STATE_UNSPECIFIED)
    ++ctx.effects.index[{state_term(to), block_of(id)}];
}

void apply_access(context ctx, const proto::AccessCommand& command) {
  auto id = to_id(command.id());
  auto task = get_task(ctx.view, id);
  if (get_format(ctx.view) < index_format || !task)
    return;
  // The files of each rank are among the outputs of its gang.
  auto owner = gang_of(id, *task);
  if (auto work = get_task(ctx.view, owner))
    distrust_key(ctx, owner, *work);
  auto row = get_change(ctx.view, id);
  auto& all = *row.mutable_accesses();
  if (all.size() >= max_recorded_accesses)
    all.erase(all.begin());
  auto& action = *all.Add();
  action.set_kind(proto::TaskAction::ACCESSED);
  action.set_by(ctx.effects.by.value_or(""));
  action.set_at_ms(ctx.date_ms);
  action.set_what(std::string{utf8_prefix(command.what(), max_message_bytes)});
  put_change(ctx.view, id, row);
}

void apply_announced(context ctx, const proto::AnnouncedCommand& command) {
  for (auto& x : command.items())
    if (auto row = get_task(ctx.view, to_id(x.id()));
        !row || row->changed_ms() == x.changed_ms())
      erase_listed(ctx.view, task_list::unannounced, to_id(x.id()));
}

} // namespace coppice::state_machine
