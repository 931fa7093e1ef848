// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// A value in a TOML file.
struct toml_value {
  /// Booleans, dates and times count as text.
  enum class kind : uint8_t { table, array, number, text };

  kind what = kind::table;
  /// Where the value begins, counted from 1.
  uint32_t line = 1;
  uint32_t column = 1;
  /// The value's key, if it is in a table.
  std::string name;
  /// The text of a scalar: users write 3 or "3". Numbers, dates and times are
  /// as written, but a number has no `_` or leading `+`, and is decimal.
  std::string text;
  /// The items of an array, or the values of a table, sorted by name.
  std::vector<toml_value> items;

  bool is_table() const {
    return what == kind::table;
  }

  bool is_array() const {
    return what == kind::array;
  }
};

/// Parses TOML in UTF-8.
/// @param file Name of the file in messages.
/// @returns `invalid_argument` with file and line if *written* is not TOML, or
///          exceeds the `toml_limits`.
result<toml_value> parse_toml(std::string_view written,
                              const std::string& file);

} // namespace coppice
