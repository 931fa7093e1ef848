// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Records the allocation and usage of products, and the actions of users on
// tasks.

#include "runtime/share/owner.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/reusable_work.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>

namespace coppice::state_machine {

bool keeps_accounts(context ctx) {
  auto& format = ctx.effects.format;
  if (!format)
    format = get_format(ctx.view);
  return *format >= sharing_format;
}

void read_author(context ctx, const proto::Command& command) {
  if (command.has_by() && keeps_accounts(ctx))
    ctx.effects.by = utf8_prefix(command.by(), max_owner_bytes);
}

void sign_action(context ctx, const task_id& id, proto::TaskAction::Kind kind,
                 std::string_view what) {
  auto& by = ctx.effects.by;
  auto row = by ? load_task(ctx, id) : std::nullopt;
  if (!row)
    return;
  auto& all = *row->mutable_actions();
  if (auto last = std::ranges::find(all, kind, &proto::TaskAction::kind);
      last != all.end())
    all.erase(last);
  auto& x = *all.Add();
  x.set_kind(kind);
  x.set_by(*by);
  x.set_what(std::string{what});
  x.set_at_ms(ctx.date_ms);
  store_task(ctx, id, *row);
}

void account_for_end(context ctx, const task_id& id, const proto::TaskRow& row,
                     const proto::FinishCommand::Item& item) {
  --ctx.effects.leases[{id.product, row.task_class()}];
  auto has_succeeded = item.outcome() == proto::SUCCEEDED;
  auto has_run
    = item.started() || has_succeeded || item.reason() == proto::RESTORED;
  if (!has_run || (item.has_held_ms() && item.held_ms() == 0)
      || !keeps_accounts(ctx))
    return;
  auto x = usage_so_far(ctx.view, id.product, row, ctx.date_ms);
  if (item.has_held_ms())
    x.held_ms
      = static_cast<int64_t>(std::min<uint64_t>(item.held_ms(), max_time_ms));
  x.began_ms = std::min(x.began_ms, ctx.date_ms - x.held_ms);
  x.cpu_ms = item.cpu_ms();
  x.peak_bytes = item.peak_memory_bytes();
  if (!has_succeeded) {
    auto head = get_checkpoint(ctx.view, id);
    x.lost_ms = head && head->attempt() == row.attempt()
                  ? x.began_ms + x.held_ms - written_ms_of(*head)
                  : x.held_ms;
  }
  spread_usage(x, ctx.effects.usage);
}

void store_accounts(context ctx) {
  if (ctx.effects.leases.empty() || !keeps_accounts(ctx))
    return;
  change_leased(ctx.view, ctx.effects.leases, ctx.now_ms);
  store_usage(ctx.view, ctx.effects.usage);
}

} // namespace coppice::state_machine
