// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

namespace coppice {

/// Requests pages until it has *limit* tasks or the list ends. A manager scans
/// a limited number of rows per request, so a page may be empty.
/// @returns The tasks, and the other fields of the last page.
cli_result<proto::Reply> find_tasks(context& ctx, proto::Request request,
                                    size_t limit);

/// Returns a request for all tasks that have not ended.
proto::Request unfinished_tasks();

} // namespace coppice
