// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Makes the run that a `StartFlowRequest` asks for.

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <cstdint>

namespace coppice {

/// Returns the request for the stored flows that *x* needs.
proto::Request ask_for_flows_of(const proto::StartFlowRequest& x);

/// Returns the stored flow with this name; null if *known* does not have it.
const proto::DefinitionRow* find_flow_row(const proto::FlowsReply& known,
                                          const std::string& name);

/// Makes the run. A flow that *x* brings is checked as if it were applied.
/// @param known The reply to `ask_for_flows_of`.
/// @returns `not_found` if there is no such flow, or `invalid_argument`.
result<proto::TaskSpec> make_requested_run(const proto::StartFlowRequest& x,
                                           const proto::FlowsReply& known,
                                           int64_t now_ms);

} // namespace coppice
