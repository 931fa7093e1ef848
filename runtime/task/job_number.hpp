// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The numbers under which Slurm's commands know tasks.

#pragma once

#include "runtime/task/task_id.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace coppice::slurm {

/// Returns the Slurm job id of a task. It fits into 31 bits for the first ten
/// million tasks of the first 199 products.
std::string job_number(const task_id& x);

std::optional<task_id> parse_job_number(std::string_view text);

} // namespace coppice::slurm
