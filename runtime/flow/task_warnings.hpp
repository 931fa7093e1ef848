// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

// Warnings about likely mistakes in a command or a script.

namespace coppice {

/// Returns whether a placeholder of this name has a value.
using name_test = std::function<bool(std::string_view)>;

/// Returns the warning for an operator of the shell in a command.
/// @param remedy The option to suggest for running a shell.
std::string operator_warning(std::string_view shell_operator,
                             std::string_view remedy = "'script'");

/// Warns of a variable such as `$PORT` among the words of a service's command;
/// empty if there is none, or if a shell may expand it.
std::string variable_warning(const std::vector<std::string>& words);

/// Returns `operator_warning` if an argument of *x* is a shell operator;
/// otherwise an empty string. It is for stored commands, whose original quoting
/// is unknown.
std::string find_operator_word(const proto::ExecPayload& x);

/// Returns the warnings for misplaced placeholders and indentation. Each begins
/// with its key, as in `command: …`.
std::vector<std::string> placeholder_warnings(const proto::ExecPayload& x,
                                              const name_test& is_known);

/// Returns the warnings for malformed placeholders in the path of a request.
std::vector<std::string> placeholder_warnings(const proto::RequestPayload& x,
                                              const name_test& is_known);

} // namespace coppice
