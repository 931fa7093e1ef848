// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

// Blanks, quotes and comments in the values of config files.

namespace coppice {

/// Returns the size of the blank that *text* begins with, in bytes; 0 if there
/// is none. Blanks are spaces, tabs, carriage returns, and those that are
/// copied along from web pages, such as no-break spaces.
size_t blank_at_front(std::string_view text);

/// Returns *text* without the blanks at both ends.
std::string_view trim(std::string_view text);

/// Returns where the comment in *line* begins, or its size: at a `#` at the
/// start or after a blank, but not within quotes at the start of a word.
size_t find_comment(std::string_view line);

/// Returns the meaning of a value: without quotes around all of it, and with
/// the home folder for `~/` in front.
std::string plain_value(std::string_view written);

/// Returns *path* with the home folder for `~/` in front.
std::string expand_home(std::string path);

struct command_line {
  std::vector<std::string> words;
  /// The first operator without quotes, such as `&&`, or a line feed between
  /// words. A shell would act on it; here it has no effect. Empty if none.
  std::string shell_operator;
};

/// Splits a command line into words, with the quotes and backslashes of a POSIX
/// shell. A line end is a blank, and a placeholder is never split. Only `~/` at
/// the beginning of a word is expanded.
/// @returns `invalid_argument` if a quote is not closed.
result<command_line> parse_command_line(std::string_view text);

/// Returns only the words of `parse_command_line`.
result<std::vector<std::string>> parse_words(std::string_view text);

/// Returns a command line that `parse_words` splits into *words*.
std::string join_words(const std::vector<std::string>& words);

} // namespace coppice
