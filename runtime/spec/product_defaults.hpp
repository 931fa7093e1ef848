// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The time limit and memory that a product gives its tasks.

#pragma once

#include "proto/sharing.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <cstdint>

namespace coppice {

inline bool has_task_limits(const proto::ProductLimits& x) {
  return x.has_default_timeout_ms() || x.has_max_timeout_ms()
         || x.has_default_ram_bytes();
}

/// Returns the fields to merge into *x* for the options that it does not set.
proto::TaskSpec product_defaults_for(const proto::TaskSpec& x,
                                     const proto::ProductLimits& limits);

/// Removes what `product_defaults_for` has added. Replicas must agree on the
/// result.
void clear_product_defaults(proto::TaskSpec& x);

/// Refuses a task of which an attempt may run for longer than *max_ms*, unless
/// that is 0. For a run, checks the jobs that have their own limits.
result<> check_max_timeout(const proto::TaskSpec& x, int64_t max_ms);

} // namespace coppice
