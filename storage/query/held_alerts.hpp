// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "storage/rows/task_tables.hpp"

namespace coppice {

/// Adds a warning for each alert that has waited 10 s for a worker, because
/// nobody is notified of the failure until the alert runs.
void warn_of_held_alerts(const table_view& view, const group_time& now,
                         proto::CountsReply& out);

} // namespace coppice
