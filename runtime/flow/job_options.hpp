// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

#include <string>

// What a job's task or nested run gets beyond its own definition.

namespace coppice {

/// Returns the variable in which a script gets a parameter; empty if the name
/// is not one for a variable, or the shell or Coppice needs it.
std::string variable_for(const proto::Flow& flow, const std::string& parameter);

/// Adds the parameters of a flow, and the date, time and id of its run, to the
/// environment of a script, as placeholders. Variables of the job itself stay.
/// Does nothing if *task* has no script.
void add_script_variables(const proto::Flow& flow, proto::TaskSpec& task);

/// Applies `FlowJob::options` to the nested run of that job.
void apply_run_options(const proto::TaskSpec& options, proto::TaskSpec& run);

} // namespace coppice
