// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/rows/spared_attempts.hpp"

#include "runtime/task/retry_policy.hpp"
#include "storage/rows/task_tables.hpp"

namespace coppice {

bool has_earned_try(const table_view& view, const task_id& id,
                    const proto::TaskRow& row, const proto::TaskSpec& rules) {
  if (rules.retry().attempts() > 0 || row.spared() >= max_spared_attempts)
    return false;
  auto head = get_checkpoint(view, id);
  return head && head->attempt() == row.attempt() && head->is_progress();
}

} // namespace coppice
