// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/arguments.hpp"
#include "apps/cli/command.hpp"
#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <boost/program_options/options_description.hpp>

namespace coppice {

/// Declares the options that `run`, `change` and `retry` have in common.
void declare_task_options(boost::program_options::options_description& x);

/// Builds the spec change for `coppice change` or `retry`, which may be empty.
/// @returns The same errors as `exec_spec`.
result<proto::SpecChange> spec_change(const arguments& args);

/// Declares the options of `coppice run`.
void declare_run_options(boost::program_options::options_description& x);

/// Applies the options of `coppice run` to a spec that already has its command.
/// Ignores the options for the command, for splitting and for what `run`
/// prints.
result<> add_run_options(const arguments& args, proto::TaskSpec& spec);

/// Warns if the script of *spec* has `#SBATCH` lines.
void warn_of_slurm_directives(context& ctx, const proto::TaskSpec& spec);

/// Creates the spec of `coppice run`. Reads the file that `--stdin` names.
/// @returns `invalid_argument` for invalid options, `system_failure` if the
///          file cannot be read.
result<proto::TaskSpec> exec_spec(const arguments& args);

} // namespace coppice
