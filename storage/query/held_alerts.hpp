// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "storage/rows/task_tables.hpp"

namespace coppice {

/// Adds a warning for each alert that has waited for a worker for 10 s: until
/// it runs, nobody hears of the failure.
void warn_of_held_alerts(const table_view& view, const group_time& now,
                         proto::CountsReply& out);

} // namespace coppice
