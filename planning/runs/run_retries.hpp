// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <cstddef>
#include <set>
#include <string>

// What the leader of a shard proposes and answers when users retry runs.

namespace coppice {

/// Returns the positions of the jobs that `--only` or `--from` starts from
/// scratch.
/// @pre *x* names at least one job.
std::set<uint32_t> jobs_to_rerun(const proto::Flow& flow,
                                 const proto::RetryCommand& x);

/// Returns the command for a request, with the positions of the jobs it names.
result<proto::RetryCommand> plan_retry(const table_view& view,
                                       const proto::RetryRequest& x);

/// Returns the command that retries a run with the definitions in *x*.
/// @param max_payload The option `task.max_payload`, in bytes.
result<proto::RetryCommand> plan_retry(const table_view& view,
                                       const proto::RetryLatestRequest& x,
                                       size_t max_payload);

/// Sets the origin of each retried task that is a run or a part of one.
void add_origins(const table_view& view, proto::RetryReply& out);

/// Returns whether a job must start from scratch, because its run was retried
/// with a newer definition and *spec* differs from what the job last ran.
bool is_outdated(const table_view& view, const task_id& job,
                 const std::string& spec);

/// Returns whether a job cannot keep its progress under *spec*, because it had
/// no spec before or *spec* describes different work.
bool has_other_work(const table_view& view, const task_id& job,
                    const std::string& spec);

} // namespace coppice
