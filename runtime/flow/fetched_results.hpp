// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "runtime/files/manifest.hpp"

// `coppice get` puts the outputs of a job below JOB/. If that is inside a local
// input, the next run would get them beside its own inputs from JOB:PATH.

namespace coppice {

/// Returns whether *local* is a local input that may have fetched results of
/// the job that *other* takes files from. An input that names a path below JOB/
/// is meant to be there.
bool may_have_results_of(const proto::FileInput& local,
                         const proto::FileInput& other);

/// Removes the entries of *local* that match a JOB:PATH of *files*, in JOB/ or
/// in any folder below it, and the folders that only had such entries.
/// @returns Whether it has removed any.
bool drop_fetched_results(const proto::TaskFiles& files,
                          const proto::FileInput& local, manifest& xs);

} // namespace coppice
