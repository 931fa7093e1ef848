// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/flow/flow_start.hpp"

#include <set>
#include <string>

namespace coppice {

/// Returns what is remembered of a run. The state machine stores it, so the
/// result for a spec must never change.
proto::RunSummary summarize_run(const proto::TaskSpec& spec,
                                proto::TaskState state);

/// The parameters that a run should have.
struct wanted_parameters {
  flow_parameters values;
  /// Those that a user or a trigger sets; the others have their defaults.
  std::set<std::string> given;
};

/// Returns the first parameter that had another value in *run*; empty if there
/// is none. One that the flow got later counts only if it is given.
std::string other_parameter(const proto::RunSummary& run,
                            const wanted_parameters& wanted);

} // namespace coppice
