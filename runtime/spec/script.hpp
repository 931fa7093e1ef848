// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Name of the file with a task's script, in the folder of its attempt.
inline constexpr auto script_file = ".script";

/// Returns the interpreter and its argument for a script: its `#!` line as
/// Linux parses it, or else `sh -e`. The script file then need not be
/// executable.
std::vector<std::string> interpreter_of(std::string_view script);

/// Returns the first line that is neither empty nor a comment, for lists. "..."
/// follows if there are more.
std::string first_line_of_script(std::string_view script);

/// Returns a script with LF for each CRLF, if its first line ends with CRLF.
std::string with_line_feeds(std::string script);

/// Returns a warning if indentation seems to break a script; otherwise empty.
std::string indentation_warning(std::string_view script);

} // namespace coppice
