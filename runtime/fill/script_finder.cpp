// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/script_finder.hpp"

#include <algorithm>
#include <initializer_list>

namespace coppice {

namespace {

bool names_program(std::string_view word,
                   std::initializer_list<std::string_view> names) {
  return std::ranges::count(names, word.substr(word.rfind('/') + 1)) > 0;
}

bool is_shell_option(std::string_view word) {
  return word.starts_with('-') || word.starts_with('+');
}

} // namespace

bool script_finder::is_script(std::string_view word) const {
  return has_script_
         && (next_ == expected::shell_operand
             || (next_ == expected::shell_option && operands_ == 0
                 && !is_shell_option(word)));
}

void script_finder::add(std::string_view word) {
  switch (next_) {
    case expected::program:
      if (!names_program(word, {"echo", "printf", "grep"}))
        return add_any_word(word);
      next_ = expected::nothing;
      return;
    case expected::any_word:
      return add_any_word(word);
    case expected::shell_option:
    case expected::shell_operand:
      return add_shell_word(word);
    case expected::script_name:
      next_ = expected::any_word;
      return;
    case expected::starter_option:
      return add_starter_word(word);
    case expected::nothing:
      return;
  }
}

void script_finder::add_any_word(std::string_view word) {
  next_ = expected::any_word;
  has_script_ = false;
  operands_ = 0;
  if (names_program(word,
                    {"sh", "bash", "dash", "ash", "ksh", "mksh", "zsh"})) {
    next_ = expected::shell_option;
  } else if (names_program(word, {"su", "runuser", "flock"})) {
    next_ = expected::starter_option;
    // A lock file; or a user, a group and a shell.
    operands_ = word.ends_with("flock") ? 1 : 3;
  }
}

void script_finder::add_shell_word(std::string_view word) {
  if (is_script(word)) {
    next_ = expected::script_name;
  } else if (operands_ > 0) {
    --operands_;
  } else if (next_ == expected::shell_operand || !is_shell_option(word)) {
    add_any_word(word);
  } else if (word == "-" || word == "--") {
    next_ = expected::shell_operand;
  } else if (word.starts_with("--")) {
    operands_ = word == "--rcfile" || word == "--init-file" ? 1 : 0;
  } else {
    has_script_ = has_script_ || word.find('c') != word.npos;
    operands_ = static_cast<size_t>(
      std::ranges::count_if(word, [](char c) { return c == 'o' || c == 'O'; }));
  }
}

void script_finder::add_starter_word(std::string_view word) {
  auto is_option = word.starts_with('-') && word != "--";
  auto is_seconds = word.find_first_not_of("0123456789.") == word.npos;
  if (word == "--command"
      || (is_option && word.ends_with('c') && !word.starts_with("--"))) {
    next_ = expected::shell_operand;
    has_script_ = true;
  } else if (!is_option && !is_seconds && (word == "--" || operands_-- == 0)) {
    add_any_word(word);
  }
}

} // namespace coppice
