// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "runtime/error.hpp"

#include <string>
#include <vector>

namespace coppice {

/// Joins *words* to the text of a protocol line. Replaces line ends, because
/// each would start a new protocol line.
std::string protocol_text(const std::vector<std::string>& words);

/// Checks *line* like the node will: an error helps more in the script than in
/// the node's log.
result<> check_protocol_line(const std::string& line);

/// Writes *line* to the descriptor in `COPPICE_PROGRESS_FD`. Reports an error
/// if that is not set, because the caller is then not a task.
exit_code write_protocol_line(context& ctx, const std::string& line);

/// Checks *line* and returns the action that writes it.
result<action> protocol_action(std::string line);

} // namespace coppice
