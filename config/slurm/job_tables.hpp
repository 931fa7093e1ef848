// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/job_record.hpp"

// Renders the output of `squeue` and `scontrol show job`. An error means
// that a format or sort option is invalid.

namespace coppice::slurm {

result<std::string> render_queue(const std::vector<job_record>& jobs,
                                 const parsed_options& options);

std::string render_job_details(const job_record& x,
                               const parsed_options& options);

/// The option that has the value of SLURM_TIME_FORMAT, a format for `strftime`.
inline constexpr auto time_format_option = "time-format";

/// Returns the fields of a record, with their dates in the user's format.
variables with_time_format(variables row, const parsed_options& options);

} // namespace coppice::slurm
