// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/task_id.hpp"
#include "storage/state_machine/commands.hpp"

namespace coppice::state_machine {

/// Pauses a task that must never start twice, because it may have run since the
/// backup. Pieces and jobs that have no rows yet cannot be paused, so their
/// distributed job or run is paused as a whole.
/// @pre No attempt is leased, and this was called for what contains the task.
/// @returns Whether it has paused the task.
bool hold_after_restore(context ctx, const task_id& id);

} // namespace coppice::state_machine
