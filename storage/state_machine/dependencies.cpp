// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/dependencies.hpp"

#include "storage/rows/dependency_rows.hpp"
#include "storage/state_machine/commands.hpp"

// Tasks that wait for the ends of other tasks.

namespace coppice::state_machine {

namespace {

/// Returns whether *awaited* satisfies a dependency of *dependant*.
bool is_satisfied(const proto::TaskRow& dependant, proto::RunIf needs,
                  const proto::TaskRow& awaited) {
  return satisfies(awaited.state(), needs)
         && !(dependant.keeps_dependencies() && is_due_again(awaited));
}

bool has_begun_work(const proto::TaskRow& row) {
  auto& job = row.job();
  return row.has_job() ? job.leased() + job.succeeded() + job.failed() > 0
                       : attempt_count(row) > 0;
}

/// Holds or releases a task and its parts. Running attempts continue.
void set_has_dependencies(context ctx, const task_id& id, proto::TaskRow& row,
                          bool value) {
  auto has_parts = row.has_job() && row.state() == proto::LEASED;
  row.set_has_dependencies(value);
  if (row.state() == proto::WAITING)
    place_again(ctx, id, row);
  // As after a pause, the total clock of a run starts over.
  if (has_parts && row.job().flow() && row.keeps_dependencies())
    row.set_first_leased_ms(ctx.now_ms);
  store_task(ctx, id, row);
  if (has_parts && row.keeps_dependencies())
    hold_parts(ctx, id);
}

} // namespace

result<std::vector<dependency_edge>>
find_dependencies(context ctx, const proto::SubmitCommand::Item& item) {
  std::vector<dependency_edge> out;
  for (auto& x : item.dependencies()) {
    auto id = parse_task_id(x.id());
    if (!id || id.value().product != item.product_number()
        || !load_task(ctx, id.value()) || !proto::RunIf_IsValid(x.needs()))
      return error{ec::invalid_argument,
                   "it cannot wait for task " + x.id()
                     + ": that must be in the same product and shard and in "
                       "the history, and a piece or job must have been queued"};
    out.push_back({{}, id.value(), x.needs()});
  }
  return out;
}

void add_dependencies(context ctx, const task_id& id, proto::TaskRow& row,
                      std::vector<dependency_edge> xs) {
  for (auto& x : xs) {
    x.waiting = id;
    if (!is_satisfied(row, x.needs, *load_task(ctx, x.awaited))) {
      put_dependency(ctx.view, x);
      row.set_has_dependencies(true);
      ctx.effects.has_dependencies = true;
    } else if (row.keeps_dependencies()) {
      put_satisfied_dependency(ctx.view, x);
    }
  }
}

void release_dependants(context ctx, const task_id& id,
                        const proto::TaskRow& ended) {
  auto& has_any = ctx.effects.has_dependencies;
  if (!has_any)
    has_any = has_any_dependency(ctx.view);
  if (!*has_any)
    return;
  for (auto& x : get_dependants(ctx.view, id)) {
    auto row = load_task(ctx, x.waiting);
    // Unsatisfied dependencies stay, because a retry may still satisfy them.
    if (!is_satisfied(row.value_or(proto::TaskRow{}), x.needs, ended))
      continue;
    erase_dependency(ctx.view, x);
    if (row && row->keeps_dependencies())
      put_satisfied_dependency(ctx.view, x);
    if (row && get_dependencies(ctx.view, x.waiting, 1).empty())
      set_has_dependencies(ctx, x.waiting, *row, false);
  }
}

void hold_dependants(context ctx, const task_id& id) {
  for (auto& x : get_satisfied_dependants(ctx.view, id)) {
    erase_satisfied_dependency(ctx.view, x);
    auto row = load_task(ctx, x.waiting);
    // The failure has happened, and what began to handle it must be able to
    // end.
    if (!row || (x.needs == proto::ANY_FAILED && has_begun_work(*row)))
      continue;
    put_dependency(ctx.view, x);
    ctx.effects.has_dependencies = true;
    if (!row->has_dependencies())
      set_has_dependencies(ctx, x.waiting, *row, true);
  }
}

} // namespace coppice::state_machine
