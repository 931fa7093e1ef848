// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/task/task_id.hpp"
#include "storage/state_machine/commands.hpp"

namespace coppice::state_machine {

/// Returns whether the command of an attempt has run and failed, and the next
/// attempt would begin no better off. A task that `runs_once` ends with that.
/// @pre The attempt counts as a try, and the task's memory has not grown by it.
bool is_own_failure(context ctx, const task_id& id, const proto::TaskRow& row,
                    const proto::FinishCommand::Item& item);

} // namespace coppice::state_machine
