// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Splits JSON into its members without parsing numbers, so no digit is lost.

namespace coppice {

/// An item of a list, or a field of an object.
struct json_member {
  /// The field's key; empty for an item of a list.
  std::string name;
  /// The value as written, in standard JSON without white space.
  std::string json;
};

/// Returns the members of a list or object, in order.
/// @pre *json* is valid, at least in protobuf's dialect.
std::vector<json_member> json_members(std::string_view json);

/// Returns the content of a string, and any other value as it is.
/// @returns `nullopt` if a string has half of a surrogate pair.
std::optional<std::string> json_value_text(std::string_view json);

} // namespace coppice
