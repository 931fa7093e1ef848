// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/flow/flow_start.hpp"

#include <vector>

namespace coppice {

/// Returns the flows that the jobs of *x* run, directly or not, each once.
/// @returns `invalid_argument` if a flow is missing or runs itself, or if a run
///          of *x* could exceed the size limits. Takes linear time.
result<std::vector<const proto::Flow*>> nested_flows(const proto::Flow& x,
                                                     const flow_finder& find);

/// Returns a function that looks up the nested flows stored in the run *x*.
/// @pre *x* outlives the result.
flow_finder finder_of(const proto::FlowRun& x);

} // namespace coppice
