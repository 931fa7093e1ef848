// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "storage/tables/table_view.hpp"

#include <cstddef>

namespace coppice {

/// The spec of a run, and the one that a retry gives it.
struct run_versions {
  const proto::TaskSpec& before;
  const proto::TaskSpec& now;
};

/// Compares the jobs of a run, and of the runs in it, with their latest
/// definitions. Adds to *out* which jobs get another turn, and which keep their
/// progress.
/// @param max_payload The option `task.max_payload`, in bytes.
/// @param out Has the run, and the jobs and pieces that *x* names.
/// @returns `conflict` if the retry would keep or discard the finished work of
///          a changed job without being told to. The text says what to do.
result<> review_changed_jobs(const table_view& view,
                             const proto::RetryLatestRequest& x,
                             const run_versions& specs, size_t max_payload,
                             proto::RetryCommand& out);

} // namespace coppice
