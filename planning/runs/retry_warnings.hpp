// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/rows/task_tables.hpp"

#include <string>

namespace coppice {

/// Returns a warning about what the retry of a run discards: the progress of
/// jobs whose definition has changed, and options set by `coppice change`.
/// @param x A result of `plan_retry`, before it is applied.
/// @returns An empty string if nothing is discarded.
std::string warn_of_retry(const table_view& view, const proto::RetryCommand& x);

} // namespace coppice
