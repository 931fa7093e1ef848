// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/launcher/launcher_command.hpp"
#include "apps/launcher/log_pump.hpp"

#include <sys/resource.h>
#include <sys/types.h>

#include <vector>

// How the launcher stops a command: its main process, then any leftovers.

namespace coppice {

/// Begins to stop a command, or shortens its grace period.
void request_stop(proto::CommandRecord& x, uint64_t grace_ms, launch_time now);

/// Records a command's peak memory, and starts killing the command if that
/// exceeds its limit.
void record_memory(proto::CommandRecord& x, uint64_t bytes, launch_time now);

/// Copies the peak from `record_memory` into the command's exit report.
void report_memory(proto::CommandRecord& x);

/// Records the end of the main process.
void record_exit(proto::CommandRecord& x, int wait_status, const rusage& usage,
                 launch_time now);

/// Sends the signals that are due, and sets the phase to OVER once nothing of
/// the command is left.
/// @param orphans Processes of the command that have become our children. They
///                matter only once its main process has ended.
/// @returns When to call this function again, unless an event occurs earlier.
launch_time advance_end(launcher_command& x, std::vector<pid_t> orphans,
                        const log_pump& logs, launch_time now);

} // namespace coppice
