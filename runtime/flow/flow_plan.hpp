// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace coppice {

/// Maximum number of jobs in a flow.
inline constexpr int max_jobs = 20'000;

/// Maximum length of PRODUCT/NAME.
inline constexpr size_t max_flow_name_bytes = 193;

/// The jobs of a flow in topological order: each after those it waits for.
struct flow_plan {
  struct job {
    /// Index in `Flow::jobs`.
    int place = 0;
    /// Jobs that it waits for besides the `leading` ones, as sorted indexes
    /// into the plan.
    std::vector<uint32_t> after;
    /// Number of jobs that its "*" stands for. They are the first of the plan.
    uint32_t leading = 0;

    bool operator==(const job&) const = default;
  };

  std::vector<job> jobs;
};

/// Sorts the jobs of a flow topologically, in their given order where possible.
/// @returns `invalid_argument` if a name is invalid or unknown, or jobs wait
///          for each other.
result<flow_plan> order_jobs(const proto::Flow& x);

/// Does the same, and also checks rules, conditions and values.
/// @returns `invalid_argument`; the text begins with the key that is wrong, as
///          in `jobs.post.after: there is no job 'extrakt'`.
result<flow_plan> plan_flow(const proto::Flow& x);

} // namespace coppice
