// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "storage/rows/definition_tables.hpp"

#include <functional>
#include <optional>
#include <string_view>

// The last run of each flow and of each trigger; only in the cluster group. A
// flow with a trigger has a row of each kind.

namespace coppice {

std::optional<proto::LastRun> get_last_run(const table_view& view,
                                           definition_kind what,
                                           std::string_view name);

/// Replaces the row of the trigger that *x* names, or else that of its flow.
void put_last_run(table_view& view, const proto::LastRun& x);

void erase_last_run(table_view& view, definition_kind what,
                    std::string_view name);

/// Calls *fun* for the last run of each trigger, ordered by name.
void for_each_last_firing(
  const table_view& view,
  const std::function<void(const proto::LastRun&)>& fun);

} // namespace coppice
