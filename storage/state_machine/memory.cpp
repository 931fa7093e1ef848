// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What attempts have used, and how much memory the next one gets.

#include "runtime/spec/task_resources.hpp"
#include "storage/old_formats.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/state_machine/commands.hpp"

#include <algorithm>

namespace coppice::state_machine {

void grow_memory(context ctx, const task_id& id, proto::TaskRow& row) {
  auto spec = spec_reader{}.read(ctx.view, id);
  if (!spec)
    return;
  auto& limits = spec->exec().limits();
  auto limit = limits.memory_max_bytes() > 0 ? limits.memory_max_bytes()
                                             : max_task_ram_bytes;
  auto next = static_cast<double>(row.memory_bytes()) * limits.memory_growth();
  row.set_memory_bytes(
    next < static_cast<double>(limit)
      ? std::max(static_cast<uint64_t>(next), row.memory_bytes())
      : std::max(limit, row.memory_bytes()));
}

void grow_ram(context ctx, const task_id& id, proto::TaskRow& row) {
  auto spec = spec_reader{}.read(ctx.view, id);
  auto needs = get_class(ctx.view, row.task_class());
  if (!spec || !needs || needs->ram_mib() == 0)
    return;
  auto& asked = spec->exec().resources();
  auto had = std::max(row.ram_bytes(), asked.ram_bytes());
  if (next_ram(asked, had) == had)
    return;
  // Ending a node rule later would restore the class with the old memory.
  if (get_format(ctx.view) >= kept_changes_format)
    end_node_rule(ctx, id, row);
  set_grown_ram(ctx, id, row, next_ram(asked, had));
}

void set_grown_ram(context ctx, const task_id& id, proto::TaskRow& row,
                   uint64_t bytes) {
  auto needs = get_class(ctx.view, row.task_class());
  if (!needs)
    return;
  row.set_ram_bytes(bytes);
  needs->set_ram_mib(get_format(ctx.view) >= dependencies_format
                       ? ram_to_book(bytes)
                       : ram_to_book_before_format_26(bytes));
  row.set_task_class(intern_class(ctx.view, *needs));
  auto* whole = is_piece(row) ? find_whole(ctx, id, row) : nullptr;
  if (whole
      && std::ranges::count(whole->job().grown_classes(), row.task_class())
           == 0)
    whole->mutable_job()->add_grown_classes(row.task_class());
}

void count_usage(context ctx, const task_id& id, const proto::TaskRow& row,
                 const proto::Attempt& x) {
  auto* whole = is_piece(row) ? find_whole(ctx, id, row) : nullptr;
  if (!whole)
    return;
  auto& largest = *whole->mutable_job()->mutable_largest();
  largest.set_peak_memory_bytes(
    std::max(largest.peak_memory_bytes(), x.peak_memory_bytes()));
  largest.set_cpu_ms(std::max(largest.cpu_ms(), x.cpu_ms()));
}

} // namespace coppice::state_machine
