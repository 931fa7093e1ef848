// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How one value is written at a given place in the script of a shell.

#pragma once

#include "runtime/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace coppice {

/// The quotes around a place.
enum class shell_quotes : uint8_t {
  none,
  single,
  /// `$'...'`, in which bash reads backslashes and dash does not.
  dollar_single,
  double_quotes,
  /// The default in `"${NAME:-...}"`.
  quoted_default,
  /// A here-document in which the shell expands variables.
  document,
  /// One with a quoted delimiter.
  literal_document,
  comment,
};

/// The values that a place accepts, from the most to the fewest.
enum class shell_limit : uint8_t {
  any_value,
  /// Quotes would not protect a value, or it is not known which would.
  plain_word,
  /// The shell evaluates the value as arithmetic.
  number,
  /// The value would be the name of a variable, or an escape sequence.
  no_value,
};

struct shell_place {
  shell_quotes quotes = shell_quotes::none;
  shell_limit limit = shell_limit::any_value;
  /// It directly follows `$NAME`.
  bool follows_variable = false;
  /// The character after it, or `shell_value_mark`.
  char next = ' ';
};

/// Stands for a value in a script. No argument of a program has this byte.
inline constexpr char shell_value_mark = '\0';

/// Returns whether *c* ends a word that has no quotes.
bool is_shell_separator(char c);

/// Returns whether *c* can be in the name of a variable.
bool is_variable_letter(char c);

/// Returns the text that the shell reads as *value*, and as part of one word.
/// @returns `invalid_argument` with the rest of a sentence about the value.
result<std::string> quote_shell_value(const shell_place& where,
                                      std::string_view value);

/// Returns *text* with a backslash before each of the characters in *special*.
std::string with_backslashes(std::string_view text, std::string_view special);

} // namespace coppice
