// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/flow/flow_plan.hpp"

// Jobs that follow the pieces of earlier ones with `each`.

namespace coppice {

/// Checks `each` and `piece_name`.
/// @returns The same errors as `plan_flow`.
result<> check_job_chains(const proto::Flow& x, const flow_plan& plan);

} // namespace coppice
