// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/launcher.pb.h"

#include <string>
#include <vector>

// Translates the end of a process into the end of an attempt.

namespace coppice {

/// The variable with which a task decides about its leftover processes.
inline constexpr auto background_variable = "COPPICE_BACKGROUND";

proto::FinishCommand::Item end_of_command(const proto::CommandExited& x,
                                          const proto::ExecPayload& exec);

proto::FinishCommand::Item end_of_command(const proto::CommandNotStarted& x);

/// Lists the processes that outlived the command and were stopped; never
/// empty.
std::string leftover_names(const proto::CommandExited& x);

/// Returns whether the command succeeds even if leftover processes are stopped
/// while they write its outputs.
bool accepts_stopped_writers(const proto::ExecPayload& x);

/// Returns the end of any other command whose outputs were cut short like that.
proto::FinishCommand::Item end_of_stopped_writers(const std::string& names);

/// Returns the notes for the command's log about processes that outlived it.
std::vector<std::string> describe_leftovers(const proto::CommandExited& x);

} // namespace coppice
