// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace coppice {

/// The syntactic context of a placeholder, which decides how its value is
/// escaped.
enum class destination : uint8_t {
  plain_text,
  /// In a path segment or the query of a URL.
  url,
  /// In the path of a URL, where slashes in the value are kept.
  url_path,
  /// Between the quotes of a JSON string.
  json_string,
  /// Right after a backslash in such a string, where no value is safe.
  json_escape,
  /// In place of one JSON value: `{"a": {{x}}}`.
  json_value,
  /// In place of all elements of a JSON list: `[{{x}}]`.
  json_elements,
  /// Anywhere else outside the strings of JSON: `1.{{x}}`.
  json_fragment,
};

/// Encodes *value* so that it cannot change the structure around it.
/// @returns `nullopt` if there is no such encoding.
std::optional<std::string> encode_for(destination where,
                                      std::string_view value);

} // namespace coppice
