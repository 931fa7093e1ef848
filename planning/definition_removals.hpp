// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What keeps a flow, a trigger or a calendar from being removed.

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "storage/tables/table_view.hpp"

namespace coppice {

/// If a request prunes files: keeps only the removals of definitions that its
/// author has from those files, and checks that no other definition will refer
/// to them.
/// @returns `conflict`
result<> check_pruning(const table_view& view, proto::Request& asked);

/// Checks that a change leaves each event in a backlog with a trigger that
/// waits for it, unless the change discards that backlog.
/// @returns `conflict`
result<> check_backlogs_kept(const table_view& view,
                             const proto::DefinitionCommand& x);

} // namespace coppice
