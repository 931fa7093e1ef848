// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// A key and its value as a user wrote them, and where.
struct setting {
  /// Key with its section: `node.id`.
  std::string key;
  /// Value without quotes around it, see `plain_value`.
  std::string value;
  /// Place for messages: `config/single.conf:12: node.id` or `--node.id`.
  std::string origin;
  /// Value as written in the file.
  std::string written{};
  /// Warning about a likely mistake; empty if there is none.
  std::string doubt{};
};

/// Returns the doubts about *xs*, with their places.
std::vector<std::string> doubts_about(const std::vector<setting>& xs);

/// Parses the text of a config file.
///
/// Lines are `[section]`, `key = value`, empty, or comments. `#` begins a
/// comment at the beginning of a line, or after a blank that is not in quotes.
/// A key is prefixed with the section it is in; before the first section it is
/// written in full.
/// @param text The whole file, in UTF-8.
/// @param name Name of the file in messages.
/// @returns `invalid_argument` with file and line for any other line, and for a
///          key that occurs twice.
result<std::vector<setting>> parse_settings(std::string_view text,
                                            const std::string& name);

} // namespace coppice
