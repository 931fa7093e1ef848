// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace coppice {

struct command_line {
  std::vector<std::string> words;
  /// The first operator without quotes, such as `&&`, or else a line feed
  /// between words. A shell would act on it; here it has no effect. Empty if
  /// none.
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
