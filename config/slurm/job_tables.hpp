// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/job_record.hpp"

// Renders the output of `squeue`, `sacct` and `scontrol show job`. An error
// means that a format or sort option is invalid.

namespace coppice::slurm {

result<std::string> render_queue(const std::vector<job_record>& jobs,
                                 const parsed_options& options);

result<std::string> render_accounting(const std::vector<job_record>& jobs,
                                      const parsed_options& options);

std::string render_job_details(const job_record& x, bool is_one_line);

} // namespace coppice::slurm
