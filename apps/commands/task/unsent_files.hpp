// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Hints for a user who expects a command to find a file of this machine.

#include "apps/cli/command.hpp"

#include <string>

namespace coppice {

/// Warns if the program, or the script that it is given, is a file in the
/// current folder that is not sent.
void warn_of_unsent_argument(context& ctx, const proto::TaskSpec& spec);

/// Gives a hint if a task has failed over a missing file that exists here.
void hint_at_unsent_file(context& ctx, const std::string& id,
                         const proto::TaskSpec& spec);

} // namespace coppice
