// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <optional>
#include <string>

namespace coppice {

std::optional<proto::FailureCopy> get_failure_copy(const table_view& view,
                                                   const task_id& id);

void put_failure_copy(table_view& view, const task_id& id,
                      const proto::FailureCopy& x);

void erase_failure_copy(table_view& view, const task_id& id);

/// Returns what the user who retries a task must know about the files that it
/// starts from; empty if there is nothing.
std::string warn_of_failure_copy(const table_view& view, const task_id& id);

} // namespace coppice
