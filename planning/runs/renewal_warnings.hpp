// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/rows/task_tables.hpp"

#include <string>

namespace coppice {

/// Returns a warning about what a retry with the latest definition discards:
/// the progress of jobs whose work has changed, and options set by `coppice
/// change`.
/// @param x A retry that has a spec, before it is applied.
/// @returns An empty string if nothing is discarded.
std::string warn_of_renewal(const table_view& view,
                            const proto::RetryCommand& x);

} // namespace coppice
