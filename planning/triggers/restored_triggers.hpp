// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/tables/table_view.hpp"

#include <cstdint>

namespace coppice {

/// Records the last due time of each trigger between a backup and its restore
/// as missed, so that `status` names the trigger.
void record_missed_times(table_view& view, int64_t now_ms);

} // namespace coppice
