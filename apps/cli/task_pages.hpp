// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

namespace coppice {

/// Lists tasks until there are *limit*, or no more: a manager reads only so
/// many rows for one request, and may find none among them.
/// @param out Gets the tasks, and the other fields of the last page.
/// @returns Whether *out* is set; if not, *code* is.
bool find_tasks(context& ctx, proto::Request request, size_t limit,
                proto::Reply& out, exit_code& code);

/// Returns a request for all tasks that have not ended.
proto::Request unfinished_tasks();

} // namespace coppice
