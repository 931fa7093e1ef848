// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

// Inputs of a job that are outputs of earlier jobs.

namespace coppice {

/// Parses the inputs of *x* that are written as JOB:PATH, and makes *x* wait
/// for those jobs and those in its `each`. An input from the defaults that
/// names *x* itself is dropped.
/// @param defaults Number of inputs that come from the defaults.
void read_job_inputs(proto::FlowJob& x, int defaults);

/// @returns `invalid_argument`; the text begins with the key that is wrong.
result<> check_job_inputs(const proto::Flow& x);

} // namespace coppice
