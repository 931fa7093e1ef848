// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/task/attempt_key.hpp"
#include "storage/tables/table_view.hpp"

#include <vector>

namespace coppice {

// Notes for `coppice status` on tasks that wait for something that only a user
// can bring about.

/// Names one task of each product whose dependency cannot be met.
void note_unmet_dependencies(const table_view& view, proto::CountsReply& out);

/// Names the tasks whose pool is filled by *parents*: idle attempts that have
/// submitted other tasks.
void note_pools_of_parents(const table_view& view,
                           const std::vector<attempt_key>& parents,
                           proto::CountsReply& out);

/// Names a waiting task if all that run in the cluster are such parents.
void note_only_parents(proto::CountsReply& out);

/// Gives each concern about a task the product of that task, so that the
/// product's members see it.
void name_products(const table_view& view, proto::CountsReply& out);

} // namespace coppice
