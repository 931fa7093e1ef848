// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/nested_code_finder.hpp"

#include "runtime/fill/shell_value.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

namespace coppice {

namespace {

/// Returns whether a command can follow *word*.
bool precedes_command(std::string_view word) {
  constexpr std::array<std::string_view, 11> words{
    "if", "then", "elif", "else",    "while",  "until",
    "do", "{",    "!",    "command", "builtin"};
  return std::ranges::count(words, word) > 0;
}

/// Returns whether the first word of *text* is only a value.
bool begins_with_lone_value(std::string_view text) {
  const size_t quotes = text.starts_with('"') || text.starts_with('\'') ? 1 : 0;
  auto end = 2 * quotes + 1;
  return text.size() >= end && text[quotes] == shell_value_mark
         && text[0] == text[end - 1]
         && (text.size() == end || is_shell_separator(text[end]));
}

} // namespace

bool nested_code_finder::is_code(std::string_view text) const {
  return (evaluates_ || scripts_.is_script(text))
         && (has_evaluated_word_ || !begins_with_lone_value(text));
}

void nested_code_finder::add(std::string_view word) {
  if (!has_program_ && precedes_command(word))
    return;
  has_evaluated_word_ = evaluates_;
  if (!std::exchange(has_program_, true))
    evaluates_ = word == "eval" || word == "trap" || word == "let";
  scripts_.add(word);
}

} // namespace coppice
