// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/task.pb.h"
#include "runtime/task/retry_policy.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

namespace coppice {

/// Returns the retry rule of a task. Unless its owner has set the attempts, it
/// has enough of them for its memory to grow to `ram_max`.
/// @param rules See `read_rules`.
retry_rule retry_rule_of(const table_view& view, const task_id& id,
                         const proto::TaskRow& row,
                         const proto::TaskSpec& rules);

} // namespace coppice
