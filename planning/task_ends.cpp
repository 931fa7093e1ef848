// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/task_ends.hpp"

#include "runtime/spec/spec_check.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "runtime/task/task_state.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/task_tables.hpp"

namespace coppice {

namespace {

/// Maximum number of task ends in one batch; each may have a 16 KiB result.
constexpr size_t max_announced_ends = 20;

proto::RunEnd end_of_task(const proto::Task& x) {
  proto::RunEnd out;
  out.set_id(x.id());
  out.set_product(x.product());
  out.set_owner(x.owner());
  out.set_state(x.state());
  out.set_result(x.result());
  *out.mutable_error() = x.error();
  out.mutable_cause()->set_text(x.cause());
  out.mutable_cause()->set_path(x.cause_path());
  // The time distinguishes this end from later ones after a retry.
  out.set_key(x.id() + '/' + std::to_string(x.changed_ms()));
  return out;
}

} // namespace

unannounced_ends find_unannounced(const table_view& view) {
  unannounced_ends out;
  for (auto& id :
       get_listed(view, task_list::unannounced, {},
                  {UINT32_MAX, UINT32_MAX, UINT64_MAX}, max_announced_ends)) {
    auto& item = *out.done.add_items();
    assign_ref(*item.mutable_id(), id);
    item.set_changed_ms(
      get_task(view, id).value_or(proto::TaskRow{}).changed_ms());
    // If a user has retried the task meanwhile, only its next end is announced.
    if (auto task = read_task(view, id, false);
        task && has_ended(task.value().state()))
      (*out.ends.add_runs() = end_of_task(task.value()))
        .set_name(peek_name(get_spec(view, id).value_or("")));
  }
  return out;
}

} // namespace coppice
