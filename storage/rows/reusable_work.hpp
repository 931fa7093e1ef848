// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// Which work of earlier attempts a node may use for a task.

namespace coppice {

/// Returns the number of the earliest attempt whose folder or command may be
/// reused: no later attempt has saved anything, and the task has not been reset
/// since. `TaskRow.outdated_until` rules out further commands.
uint32_t first_reusable_attempt(const table_view& view, const task_id& id,
                                const proto::TaskRow& row);

/// Returns the node of each rank of a gang's last ended attempt, if its folders
/// may have work that is not in the store. Only an attempt with the
/// same rank on each node can take over these folders.
std::vector<std::string> nodes_with_work(const table_view& view,
                                         const task_id& id,
                                         const proto::TaskRow& row);

/// Returns whether a task would be leased to *node* for its offer, ahead of the
/// queue. Pools, caps and labels are not checked.
bool is_usable_offer(const table_view& view, const proto::TaskRow& row,
                     const proto::WorkOffer& offer, std::string_view node);

/// Returns when the command wrote a checkpoint, Unix time in milliseconds.
inline int64_t written_ms_of(const proto::CheckpointHead& x) {
  return x.info().written_ms() != 0 ? x.info().written_ms() : x.saved_ms();
}

} // namespace coppice
