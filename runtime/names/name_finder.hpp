// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The rules for everything that users may write in place of a task id.

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/request/conversation.hpp"

#include <string_view>

namespace coppice {

/// Checks that *text* could be an id, a path, a name or a Slurm id.
/// @returns `invalid_argument`
result<> check_task_name(std::string_view text);

/// Answers a `ResolveRequest`. A text begins with the first of these that
/// exists: a task id, PRODUCT/FLOW for the last run, the name of one of the
/// caller's tasks, or a Slurm id. The rest is a path.
/// Its requests must be sent with the rights of the user.
conversation<proto::Reply> resolve_names(proto::Request x);

} // namespace coppice
