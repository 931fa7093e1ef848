// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"
#include "runtime/flow/flow_start.hpp"

#include <string>
#include <vector>

// The errors and warnings of `coppice apply` for a well-formed definition.
// These rules never invalidate a stored definition. Each message begins with
// its key, as in `jobs.post.pool: …`.

namespace coppice {

/// Refuses a flow with a job that can never start, or a condition that does not
/// mean what it says.
/// @param find Looks up nested flows. Those that it does not find are skipped.
/// @pre `plan_flow` accepts *x*.
result<> check_new_definition(const proto::Flow& x, const flow_finder& find);

result<> check_new_definition(const proto::Trigger& x);

/// Returns warnings about likely mistakes in a definition.
std::vector<std::string> warnings_of(const proto::Flow& x);

std::vector<std::string> warnings_of(const proto::Trigger& x);

/// Returns `warnings_of` for a stored definition, plus the errors and warnings
/// that applying it again would give.
std::vector<std::string> warnings_of_stored(const proto::Flow& x,
                                            const flow_finder& find);

std::vector<std::string> warnings_of_stored(const proto::Trigger& x);

/// Returns X if a job has `split = "@X"`, which looks like a file; otherwise
/// nothing.
std::string_view file_in_split(const proto::FlowJob& x);

inline constexpr auto split_from_file_error
  = "split: a flow cannot read a file; let an earlier job run 'coppice result "
    "\"$(cat FILE)\"', and write split = \"{{JOB.result}}\", or put a single "
    "item in a list";

} // namespace coppice
