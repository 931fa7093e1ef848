// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

namespace coppice {

/// Requests pages until it has *limit* tasks or the list ends. A manager scans
/// a limited number of rows per request, so a page may be empty.
/// @param out Gets the tasks, and the other fields of the last page.
/// @returns Whether *out* is set; if not, *code* is.
bool find_tasks(context& ctx, proto::Request request, size_t limit,
                proto::Reply& out, exit_code& code);

/// Returns a request for all tasks that have not ended.
proto::Request unfinished_tasks();

} // namespace coppice
