// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/task/attempt_key.hpp"
#include "storage/tables/table_view.hpp"

#include <vector>

namespace coppice {

// What `coppice status` says about tasks that restart without using up tries.

/// After this many continuations in a row, `status` names a task.
inline constexpr uint32_t many_continuations = 10;

/// Adds a warning if tasks keep restarting without progress.
/// @param now_ms State time.
void warn_of_futile_restarts(const table_view& view, int64_t now_ms,
                             proto::CountsReply& out);

/// Adds a note if tasks keep continuing from restart files. A log among those
/// looks like progress, so only their users can know whether they will end.
void note_continuing_tasks(const table_view& view,
                           const std::vector<attempt_key>& running,
                           proto::CountsReply& out);

} // namespace coppice
