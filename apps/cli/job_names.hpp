// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <functional>
#include <string>
#include <vector>

namespace coppice {

/// A command's action on tasks.
using task_action
  = std::function<exit_code(context&, const std::vector<std::string>&)>;

/// Makes *f* a command that also accepts paths, such as 1.1.42/price/5 or
/// etl/nightly/price: it gets their ids. Empty texts stay empty.
/// @param stale See `Request.stale`.
action with_tasks(std::vector<std::string> paths, task_action f,
                  bool stale = false);

/// Lists all jobs of a run, or all pieces of a distributed job.
/// @returns Whether *out* is complete; if not, *code* is set.
bool list_parts(context& ctx, const std::string& of,
                std::vector<proto::Task>& out, exit_code& code);

} // namespace coppice
