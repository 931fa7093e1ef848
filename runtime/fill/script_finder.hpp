// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace coppice {

/// Finds the words of a command that a shell gets as its script, as in
/// `sh -c SCRIPT`. The shell may follow any other program, such as `timeout`.
class script_finder {
public:
  /// Returns whether the next word is a script, if it begins like *word*.
  bool is_script(std::string_view word) const;

  /// Moves on by one word.
  void add(std::string_view word);

private:
  enum class expected : uint8_t {
    program,
    /// Any word may be a shell.
    any_word,
    /// The options of a shell, or its first operand.
    shell_option,
    shell_operand,
    /// The word after the script, which becomes `$0`.
    script_name,
    /// The `-c` of a program that starts a shell by itself, such as `su`.
    starter_option,
    /// The program takes its words as text.
    nothing,
  };

  void add_any_word(std::string_view word);

  void add_shell_word(std::string_view word);

  void add_starter_word(std::string_view word);

  expected next_ = expected::program;

  /// The shell has the option `-c`.
  bool has_script_ = false;

  /// How many words still belong to an option of the shell, or may still come
  /// before the `-c` of a starter.
  size_t operands_ = 0;
};

} // namespace coppice
