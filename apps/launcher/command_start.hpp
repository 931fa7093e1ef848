// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/launcher/command_groups.hpp"
#include "apps/launcher/launcher_command.hpp"
#include "apps/launcher/log_pump.hpp"

#include <sys/resource.h>

namespace coppice {

/// Starts a command: creates a child that becomes the program of *x*.
/// @param open_files The command's limit of open files if *x* has none.
/// @returns The command, whose exec may still fail. If there is no child, its
///          record has `not_started`.
launcher_command start_command(const proto::StartCommand& x, rlim_t open_files,
                               command_groups& groups, log_pump& logs);

/// Checks whether the exec of *x* has happened. If so, the record gets
/// `started` or `not_started`, and the caller must close `exec_status`.
bool read_exec_status(launcher_command& x);

} // namespace coppice
