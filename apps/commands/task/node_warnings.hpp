// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

namespace coppice {

/// Warns if no node of the cluster suits the options of a task.
/// @param is_quiet Limits the warnings to a --memory limit that has no effect.
void warn_of_nodes(context& ctx, const proto::TaskSpec& spec, bool is_quiet);

} // namespace coppice
