// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Hints for a user who expects a command to find a file of this machine.

#include "apps/cli/command.hpp"

#include <string>

namespace coppice {

/// Warns if the program or one of its arguments names a local file that is not
/// uploaded with the task.
void warn_of_unsent_argument(context& ctx, const proto::TaskSpec& spec);

/// Prints a hint if a task failed because of a missing file that exists
/// locally.
void hint_at_unsent_file(context& ctx, const std::string& id,
                         const proto::TaskSpec& spec);

} // namespace coppice
