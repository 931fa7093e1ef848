// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string>
#include <string_view>
#include <vector>

// Slurm-compatible commands. config/slurm translates options and formats; this
// folder does the I/O.

namespace coppice::slurm {

/// Returns whether *name* is that of a command such as `sbatch`.
bool is_slurm_command(std::string_view name);

/// Runs `coppice slurm ARGS`, and returns the exit code of the process. The
/// process should then end at once, as after `run_command`.
int run_slurm_command(const std::vector<std::string>& args);

} // namespace coppice::slurm
