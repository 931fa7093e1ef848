// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Returns the words in front of a script's path that run it: those of its `#!`
/// line as Linux reads them, or `sh -e`. So the file need not be executable.
std::vector<std::string> interpreter_of(std::string_view script);

/// Returns the first line that is neither empty nor a comment, for lists. "..."
/// follows if there are more.
std::string first_line_of_script(std::string_view script);

/// Returns a script with LF for each CRLF, if its first line ends with CRLF.
std::string with_line_feeds(std::string script);

/// Returns how indentation breaks a script; empty if it does not seem to.
std::string doubt_indentation(std::string_view script);

} // namespace coppice
