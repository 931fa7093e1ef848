// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/item_fields.hpp"

#include "runtime/json/json_shape.hpp"
#include "runtime/json/json_syntax.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

constexpr uint32_t no_break_space = 0xA0;

/// Returns whether the lower case of a Latin, Greek or Cyrillic letter is 32
/// code points further.
bool is_upper_case_letter(uint32_t x) {
  return (x >= 'A' && x <= 'Z') || (x >= 0xC0 && x <= 0xDE && x != 0xD7)
         || (x >= 0x391 && x <= 0x3A9) || (x >= 0x410 && x <= 0x42F);
}

/// @pre *x* is below 0x800.
void append_letter(uint32_t x, std::string& out) {
  if (x >= 0x80)
    out += static_cast<char>(0xC0 | (x >> 6));
  out += static_cast<char>(x < 0x80 ? x : 0x80 | (x & 0x3F));
}

} // namespace

std::string column_key(std::string_view name) {
  std::string out;
  for (auto has_gap = false; !name.empty();) {
    auto [point, size] = first_utf8(name);
    auto letter = name.substr(0, std::max<size_t>(size, 1));
    name.remove_prefix(letter.size());
    if (point == no_break_space || (size <= 1 && !is_name(letter, 1, ".-"))) {
      has_gap = !out.empty();
      continue;
    }
    if (std::exchange(has_gap, false))
      out += '_';
    if (is_upper_case_letter(point))
      append_letter(point + 32, out);
    else
      out += letter;
  }
  return out;
}

item_fields::item_fields(std::string_view item) {
  if (trim_json(item).starts_with('{') && check_json_depth(item)
      && is_json_value(item))
    members_ = json_members(item);
}

result<std::string> item_fields::find(std::string_view name) const {
  auto braces = in_quotes("{{" + std::string{name} + "}}");
  name.remove_prefix(item_field_prefix.size());
  auto found = std::ranges::find(members_, name, &json_member::name);
  if (found == members_.end())
    found = std::ranges::find(members_, column_key(name),
                              [](auto& x) { return column_key(x.name); });
  if (found == members_.end())
    return error{ec::invalid_argument,
                 members_.empty()
                   ? "is not a row of a table or a JSON object, so " + braces
                       + " has no value"
                   : "has no field for " + braces};
  auto text = json_value_text(found->json);
  if (!text || text->find('\0') != std::string::npos)
    return error{ec::invalid_argument, "has no valid text for " + braces};
  return std::move(*text);
}

} // namespace coppice
