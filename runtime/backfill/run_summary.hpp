// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/flow/flow_start.hpp"

#include <set>
#include <string>

namespace coppice {

/// Returns the summary of a run that outlives its history. The state machine
/// stores it, so the result for a given spec must never change.
proto::RunSummary summarize_run(const proto::TaskSpec& spec,
                                proto::TaskState state);

/// The parameters that a run should have.
struct wanted_parameters {
  flow_parameters values;
  /// Names of the parameters that a user or trigger sets; the rest have
  /// defaults.
  std::set<std::string> given;
};

/// Returns the first parameter whose value in *run* differs from the wanted
/// one; empty if there is none. A parameter that was added to the flow after
/// the run counts only if it is in `wanted.given`.
std::string other_parameter(const proto::RunSummary& run,
                            const wanted_parameters& wanted);

} // namespace coppice
