// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The placeholders of a piece. If its item is a JSON object, such as the row of
// a table, `{{item.NAME}}` is a field of that object.

#pragma once

#include "runtime/error.hpp"
#include "runtime/json/json_members.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace coppice {

inline constexpr std::string_view item_field_prefix = "item.";

/// Returns whether the value of a placeholder differs between pieces.
inline bool is_piece_value(std::string_view name) {
  return name == "piece" || name == "pieces" || name == "item"
         || name.starts_with(item_field_prefix);
}

/// Returns the name of a column as placeholders spell it: in lower case, with
/// one underscore between its words. "Sample ID" becomes `sample_id`.
std::string column_key(std::string_view name);

/// The fields of one item.
class item_fields {
public:
  explicit item_fields(std::string_view item);

  /// Returns the text of a field.
  /// @param name A placeholder that begins with `item_field_prefix`.
  /// @returns `invalid_argument` with the rest of a sentence about the item.
  result<std::string> find(std::string_view name) const;

private:
  std::vector<json_member> members_;
};

} // namespace coppice
