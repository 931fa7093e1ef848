// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The processes that give an interactive job its terminal. They run on its
// worker as the job's user, so the terminal outlives clients and the node.

#pragma once

#include <chrono>
#include <string>
#include <vector>

namespace coppice {

/// Runs `coppice terminal serve FOLDER SECONDS COMMAND...`, or `coppice
/// terminal join FOLDER`.
int run_terminal_command(const std::vector<std::string>& args);

/// Runs *command* in a new terminal, as soon as a client joins it through a
/// socket in *folder*. Hangs up at SIGTERM, or after *timeout* without a
/// client.
/// @returns The command's exit status.
int serve_terminal(const std::string& folder, std::chrono::seconds timeout,
                   std::vector<std::string> command);

/// Connects the terminal of this process to the one that is served in *folder*.
/// @returns `terminal_has_ended`, `terminal_is_taken`, or 1.
int join_terminal(const std::string& folder);

} // namespace coppice
