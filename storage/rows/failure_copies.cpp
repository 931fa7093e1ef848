// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/failure_copies.hpp"

#include "storage/rows/codec.hpp"
#include "storage/rows/file_rows.hpp"

namespace coppice {

std::optional<proto::FailureCopy> get_failure_copy(const table_view& view,
                                                   const task_id& id) {
  auto files = get_task_files(view, id);
  if (files.failure_tree().empty())
    return std::nullopt;
  return row_codec::decode<proto::FailureCopy>(
    view, table::task_files, to_bytes(id), files.failure_copy());
}

void put_failure_copy(table_view& view, const task_id& id,
                      const proto::FailureCopy& x) {
  change_task_files(view, id, [&](auto& row) {
    row.set_failure_copy(x.SerializeAsString());
    row.set_failure_tree(x.head().tree());
  });
}

void erase_failure_copy(table_view& view, const task_id& id) {
  if (auto tree = get_task_files(view, id).failure_tree(); !tree.empty())
    change_task_files(view, id, [&](auto& row) {
      row.clear_failure_copy();
      row.clear_failure_tree();
      if (row.next_checkpoint() == tree)
        row.clear_next_checkpoint();
    });
}

std::string warn_of_failure_copy(const table_view& view, const task_id& id) {
  auto x = get_failure_copy(view, id);
  if (!x || !x->head().info().needs_retry())
    return {};
  return "task " + to_string(id) + " may resume from files that attempt "
         + std::to_string(x->head().attempt())
         + " left half written when it failed; 'coppice retry --fresh' starts "
           "from scratch";
}

} // namespace coppice
