// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/rows/task_tables.hpp"

#include <string>

namespace coppice {

/// Tells a user what a retry with the latest definition gives up: the progress
/// of jobs whose work has changed, and what `coppice change` has set.
/// @param x A retry that has a spec, before it is applied.
/// @returns An empty text if it gives up nothing.
std::string warn_of_renewal(const table_view& view,
                            const proto::RetryCommand& x);

} // namespace coppice
