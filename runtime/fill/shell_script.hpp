// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// The script of a shell, with a place for each value.
class shell_script {
public:
  struct value {
    /// The placeholder, for messages.
    std::string_view source;
    /// `nullopt` if a later pass fills it in.
    std::optional<std::string_view> text;
  };

  void add_code(std::string_view text);

  /// *x* must outlive the script.
  void add_value(const value& x);

  /// Returns the text to write for each value, in their order, so that a POSIX
  /// shell and bash read it as that value, and as part of one word.
  /// @returns `invalid_argument` if a value has no such text.
  result<std::vector<std::string>> quote_values() const;

private:
  /// With `shell_value_mark` for each value.
  std::string code_;

  std::vector<value> values_;
};

} // namespace coppice
