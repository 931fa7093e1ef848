// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

namespace coppice {

/// Returns whether the current attempt has saved progress, and so would not
/// count as a try if it were lost with its node or ran out of memory.
/// @param rules See `read_rules`.
bool has_earned_try(const table_view& view, const task_id& id,
                    const proto::TaskRow& row, const proto::TaskSpec& rules);

} // namespace coppice
