// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/render/render.hpp"

#include <string>
#include <vector>

// Renders flows and their runs for a terminal.

namespace coppice {

/// Renders the table of `coppice flow list`.
std::string render_flows(const proto::FlowsReply& x, unix_ms now);

/// Renders a flow: its parameters, and its jobs as a tree.
std::string render_flow(const proto::DefinitionRow& x, unix_ms now);

/// Renders the progress of a run, with its jobs as a tree. If there are many,
/// shows only those that are running or have failed.
/// @param jobs All jobs, in order.
std::string render_run(const proto::Task& run,
                       const std::vector<proto::Task>& jobs, unix_ms now);

} // namespace coppice
