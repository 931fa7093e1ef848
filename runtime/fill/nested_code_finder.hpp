// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/fill/script_finder.hpp"

#include <string_view>

namespace coppice {

/// Finds the words of one command in a script that are run as code once more,
/// such as those of `eval`.
class nested_code_finder {
public:
  /// Returns whether that holds for the word that begins *text*. A value that
  /// is all of the code is meant as code, so its word does not count.
  bool is_code(std::string_view text) const;

  /// Moves on by one word.
  void add(std::string_view word);

private:
  script_finder scripts_;
  bool has_program_ = false;
  bool evaluates_ = false;
  bool has_evaluated_word_ = false;
};

} // namespace coppice
