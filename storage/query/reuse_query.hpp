// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <string>

// Tells users what would be reused, and why something was or was not.

namespace coppice {

/// Maximum number of keys in a `FindWorkRequest`.
inline constexpr int max_keys_to_find = 1'000;

/// Returns one item for each key. Finds only the work of the owner in *x*.
result<proto::FindWorkReply> find_work(const table_view& view,
                                       const proto::FindWorkRequest& x);

/// Returns why a job or piece with `reuse` ran, or from where it was reused.
/// For a distributed job, that is about its first piece that ran. Empty for
/// other tasks.
std::string explain_reuse(const table_view& view, const task_id& id);

} // namespace coppice
