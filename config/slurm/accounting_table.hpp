// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Renders the output of `sacct`.

#pragma once

#include "config/slurm/job_record.hpp"

namespace coppice::slurm {

/// Returns the names of all fields, in alphabetical order.
words accounting_field_names();

/// @param jobs The records of jobs and of their steps.
/// @returns An error if the format is invalid.
result<std::string> render_accounting(const std::vector<job_record>& jobs,
                                      const parsed_options& options);

} // namespace coppice::slurm
