// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/dependencies.hpp"

#include "storage/rows/dependency_rows.hpp"
#include "storage/state_machine/commands.hpp"
#include "storage/tables/formats.hpp"

// Tasks that wait for the ends of other tasks.

namespace coppice::state_machine {

result<std::vector<dependency_edge>>
find_open_dependencies(context ctx, const proto::SubmitCommand::Item& item) {
  std::vector<dependency_edge> out;
  for (auto& x : item.dependencies()) {
    auto id = parse_task_id(x.id());
    auto row = id && id.value().product == item.product_number()
                 ? load_task(ctx, id.value())
                 : std::nullopt;
    if (!row || !proto::RunIf_IsValid(x.needs()))
      return error{ec::invalid_argument,
                   "it cannot wait for task " + x.id()
                     + ": that must be in the same product and shard and in "
                       "the history, and a piece or job must have been queued"};
    if (!satisfies(row->state(), x.needs()))
      out.push_back({{}, id.value(), x.needs()});
  }
  return out;
}

void add_dependencies(context ctx, const task_id& id, proto::TaskRow& row,
                      std::vector<dependency_edge> xs) {
  for (auto& x : xs) {
    x.waiting = id;
    put_dependency(ctx.view, x);
    row.set_has_dependencies(true);
    ctx.effects.has_dependencies = true;
  }
}

void release_dependants(context ctx, const task_id& id,
                        proto::TaskState state) {
  auto& has_any = ctx.effects.has_dependencies;
  if (!has_any)
    has_any = has_any_dependency(ctx.view);
  if (!*has_any)
    return;
  for (auto& x : get_dependants(ctx.view, id)) {
    // Unsatisfied dependencies stay, because a retry may still satisfy them.
    if (!satisfies(state, x.needs))
      continue;
    erase_dependency(ctx.view, x);
    auto row = load_task(ctx, x.waiting);
    if (!row || !get_dependencies(ctx.view, x.waiting, 1).empty())
      continue;
    row->clear_has_dependencies();
    if (row->state() == proto::WAITING)
      place_again(ctx, x.waiting, *row);
    store_task(ctx, x.waiting, *row);
  }
}

} // namespace coppice::state_machine
