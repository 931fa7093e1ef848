// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/option_parser.hpp"

// The options of `sbatch` and `srun`, and the directives of a job script.

namespace coppice::slurm {

const option_table& sbatch_options();

const option_table& srun_options();

const option_table& salloc_options();

/// The option lines at the top of a batch script.
struct directives {
  /// The words of all `#SBATCH` lines, and of all `#COPPICE` lines.
  words sbatch;
  words coppice;
  /// Warnings about lines that look like directives, but are ignored.
  words warnings;
};

/// Reads the directives before the first command of a script.
/// @returns `invalid_argument` if a quote is not closed.
result<directives> read_directives(std::string_view script);

/// @returns `conflict` unless *script* begins with `#!` and has Unix line ends.
result<> check_script(std::string_view script);

/// Combines the three sources of options. `SBATCH_*` variables override the
/// script, and the command line overrides both.
result<parsed_options> combine_options(const directives& script,
                                       const variables& environment,
                                       const parsed_options& command_line);

/// Adds the options that variables such as SLURM_OVERLAP stand for.
parsed_options with_srun_variables(parsed_options command_line,
                                   const variables& environment);

/// Returns whether the words of a `#!` line start a shell that reads the
/// system's profile.
bool starts_login_shell(const words& interpreter);

} // namespace coppice::slurm
