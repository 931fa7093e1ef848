// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Connects the standard streams of this process to a command on a worker.

#pragma once

#include "apps/commands/attach/session.hpp"
#include "apps/commands/attach/terminal.hpp"

#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// Exit code when Coppice itself fails rather than the command, as in `run
/// --follow`.
inline constexpr auto exec_failed = static_cast<exit_code>(125);

/// How a session ended.
struct exec_end {
  /// The command's exit status, if it is known.
  std::optional<int> status;
  /// Messages to print.
  std::vector<std::string> notices;
  /// This process should exit with *status*, although the command has not
  /// ended.
  bool is_local = false;
};

/// Relays the streams until the command ends.
exec_end relay_command(frame_mailbox& frames, signal_pipe& signals);

/// Asks for a terminal like that of this process, if it has one.
void request_terminal(proto::ExecOrder& to);

} // namespace coppice
