// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <string>

// A run with other tables or inputs than its stored flow has.

namespace coppice {

/// Returns the name of the flow that *x* starts.
inline const std::string& flow_name_of(const proto::StartFlowRequest& x) {
  return x.has_flow() ? x.flow().name() : x.name();
}

/// Returns whether *x* brings its whole flow, instead of naming a stored one.
inline bool is_from_file(const proto::StartFlowRequest& x) {
  return x.has_flow() && !x.has_replaced();
}

/// Returns whether the pieces of a job come from the rows of a table, which may
/// have been read already.
bool has_table(const proto::FlowJob& x);

/// Returns whether *x* is the same for all pieces, and a user named it *path*.
bool is_input_named(const proto::FileInput& x, const std::string& path);

/// Copies the tables and inputs that *what* names from *from* into the flow of
/// *run*, and records that in *run*. Does nothing if *what* names none.
/// @param run Has the flows as they are stored.
/// @returns `invalid_argument` if the two flows do not fit together.
result<> replace_in_run(const proto::Replaced& what, const proto::Flow& from,
                        proto::FlowRun& run);

} // namespace coppice
