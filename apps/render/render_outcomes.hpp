// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/render/render.hpp"

#include <string>
#include <vector>

// Tables that say how work ended, when, and why.

namespace coppice {

/// Renders the table of `coppice tasks --failed`.
std::string render_failed(const std::vector<proto::Task>& xs);

/// Renders the table of `coppice flow history`.
std::string render_runs(const std::vector<proto::Task>& xs, unix_ms now);

/// Appends the cells of the columns LAST, ENDED and TOOK.
void add_last_run(const proto::LastRun& x, std::vector<std::string>& row);

/// Renders the line that follows a table for a run that failed; empty for
/// others.
std::string render_last_failure(const std::string& name,
                                const proto::LastRun& x);

} // namespace coppice
