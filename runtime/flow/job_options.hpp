// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

#include <string>

// Settings that a job's task or nested run inherits from its flow.

namespace coppice {

/// Returns the environment variable that passes *parameter* to scripts; empty
/// if the name is not valid for a variable, or is already taken.
std::string variable_for(const proto::Flow& flow, const std::string& parameter);

/// Adds variables with placeholders to the environment of a script: the flow's
/// parameters, and the date, time and id of the run. Variables that the job
/// sets itself are kept. See `gets_variable` for jobs with `reuse`.
void add_script_variables(const proto::Flow& flow, proto::TaskSpec& task);

/// Applies `FlowJob::options` to the nested run of that job.
void apply_run_options(const proto::TaskSpec& options, proto::TaskSpec& run);

} // namespace coppice
