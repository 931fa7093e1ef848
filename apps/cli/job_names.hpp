// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <functional>
#include <string>
#include <vector>

namespace coppice {

/// The body of a CLI command that operates on a list of task ids.
using task_action
  = std::function<exit_code(context&, const std::vector<std::string>&)>;

/// Returns an action that resolves *paths* to task ids and passes them to *f*.
/// See `name_finder` for what a path may be. Empty strings stay empty. If
/// several tasks have the same name, the newest is used.
/// @param stale See `Request.stale`.
action with_tasks(std::vector<std::string> paths, task_action f,
                  bool stale = false);

/// Like `with_tasks`, but first waits for the jobs and pieces that do not exist
/// yet.
action with_awaited_tasks(std::vector<std::string> paths, task_action f);

using task_choice = proto::ResolveRequest::Choice;

/// Like `with_tasks`, but a name that several tasks have means the only one
/// that has not ended, unless *choice* says otherwise.
action with_tasks_to_change(std::vector<std::string> paths, task_action f,
                            task_choice choice
                            = proto::ResolveRequest::UNFINISHED);

/// Returns whether *text* resolves to a task. Prints nothing if it does not.
bool is_task_name(context& ctx, const std::string& text);

/// Replaces the names in the dependencies of a new task with ids.
exit_code resolve_dependencies(context& ctx, proto::TaskSpec& x);

/// Replaces the name of a user's task at the start of *path* with its id.
/// Leaves ids, flows and triggers as they are.
/// @param waits As `with_awaited_tasks` does.
exit_code resolve_task_name(context& ctx, std::string& path, bool waits);

/// Lists all jobs of a run, or all pieces of a distributed job.
cli_result<std::vector<proto::Task>> list_parts(context& ctx,
                                                const std::string& of);

} // namespace coppice
