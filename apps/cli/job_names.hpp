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

/// Makes *f* a command that also accepts names of jobs: users may write
/// 1.1.42/post for a job of the run 1.1.42.
action with_tasks(std::vector<std::string> ids, task_action f);

/// Lists all jobs of a run, or all pieces of a distributed job.
/// @returns Whether *out* is complete; if not, *code* is set.
bool list_parts(context& ctx, const std::string& of,
                std::vector<proto::Task>& out, exit_code& code);

} // namespace coppice
