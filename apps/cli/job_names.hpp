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
/// etl/nightly/price, and names of the user's tasks: it gets their ids. Empty
/// texts stay empty. Of several tasks with a name, it takes the newest.
/// @param stale See `Request.stale`.
action with_tasks(std::vector<std::string> paths, task_action f,
                  bool stale = false);

/// Does the same, but refuses a name that several tasks have.
action with_tasks_to_change(std::vector<std::string> paths, task_action f);

/// Does the same for one task, but ignores ended ones if another has the name.
action with_running_task(std::string path, task_action f);

/// Replaces the name of a user's task at the start of *path* with its id.
/// Leaves ids, flows and triggers as they are.
exit_code resolve_task_name(context& ctx, std::string& path);

/// Lists all jobs of a run, or all pieces of a distributed job.
/// @returns Whether *out* is complete; if not, *code* is set.
bool list_parts(context& ctx, const std::string& of,
                std::vector<proto::Task>& out, exit_code& code);

} // namespace coppice
