// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <string>

namespace coppice {

/// Returns why a task failed, timed out, or was stopped because its run timed
/// out. Otherwise the text is empty.
proto::Cause find_cause(const table_view& view, const task_id& id,
                        const proto::TaskRow& row);

/// Like `find_cause`, but also for a task that a user has cancelled.
proto::Cause find_any_cause(const table_view& view, const task_id& id,
                            const proto::TaskRow& row);

/// Returns a sentence about the timeout of the task, if it is a run, or of a
/// run that contains it; empty if no such run has timed out.
std::string describe_late_run(const table_view& view, task_id id,
                              proto::TaskRow row);

/// Returns the actions of users on a task and on the jobs and runs that contain
/// it, earliest first.
google::protobuf::RepeatedPtrField<proto::TaskAction>
actions_on(const table_view& view, const task_id& id,
           const proto::TaskRow& row);

} // namespace coppice
