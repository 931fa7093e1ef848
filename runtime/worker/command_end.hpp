// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/launcher.pb.h"

#include <string>
#include <vector>

// Translates the end of a process into the end of an attempt.

namespace coppice {

proto::FinishCommand::Item end_of_command(const proto::CommandExited& x,
                                          const proto::ExecPayload& exec);

proto::FinishCommand::Item end_of_command(const proto::CommandNotStarted& x);

/// Returns the notes for the command's log about processes that outlived it.
std::vector<std::string> describe_leftovers(const proto::CommandExited& x);

} // namespace coppice
