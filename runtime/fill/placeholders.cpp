// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/fill/placeholders.hpp"

#include "runtime/fill/date_form.hpp"
#include "runtime/fill/item_fields.hpp"
#include "runtime/text/name_rule.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>

namespace coppice {

namespace {

constexpr std::string_view opening_braces = "{{";
constexpr std::string_view closing_braces = "}}";

/// Returns whether *x* can be the name in a placeholder. Templates of other
/// programs, such as `{{.Id}}`, do not match.
bool is_value_name(std::string_view x) {
  // The names of columns may have letters of any alphabet.
  auto is_of_column
    = [](char c) { return (c & 0x80) != 0 || is_name({&c, 1}, 1); };
  // Items have no default; with one they are refused instead of staying text.
  if (x.starts_with("event.") || x.starts_with("item"))
    x = trim(x.substr(0, x.find(default_mark)), space_or_tab);
  return (is_name(x, x.size()) && is_plain_letter(x.front()))
         || (x.starts_with(item_field_prefix)
             && std::ranges::all_of(x, is_of_column))
         || parse_date_form(x);
}

text_part parse_first_text_part(std::string_view text, bool is_path) {
  if (auto plain = text.substr(0, text.find(opening_braces)); !plain.empty())
    return {plain, plain};
  auto rest = text.substr(opening_braces.size());
  if (rest.starts_with(opening_braces))
    return {text.substr(0, 2 * opening_braces.size()), opening_braces};
  // Stopping at any brace keeps the time linear for a text with many `{{`.
  auto end = std::min(rest.find_first_of("{}"), rest.size());
  auto name = trim(rest.substr(0, end), space_or_tab);
  auto keeps_slashes = is_path && name.ends_with(":path");
  auto is_raw = name.ends_with(":raw");
  if (keeps_slashes || is_raw)
    name = trim(name.substr(0, name.rfind(':')), space_or_tab);
  if (!rest.substr(end).starts_with(closing_braces) || !is_value_name(name))
    return {opening_braces, opening_braces};
  return {text.substr(0, opening_braces.size() + end + closing_braces.size()),
          name, true, keeps_slashes, is_raw};
}

} // namespace

std::string quote_braces(std::string_view text) {
  std::string out;
  for (auto c : text)
    if (c == '{')
      out += "{{brace}}";
    else
      out += c;
  return out;
}

std::vector<text_part> cut_at_placeholders(std::string_view text,
                                           bool is_path) {
  std::vector<text_part> out;
  while (!text.empty())
    text.remove_prefix(
      out.emplace_back(parse_first_text_part(text, is_path)).source.size());
  return out;
}

std::string with_plain_names(std::string_view field, const std::string& text) {
  if (field != "request.path")
    return text;
  std::string out;
  for (auto& part : cut_at_placeholders(text, true))
    out += part.keeps_slashes ? "{{" + std::string{part.text} + "}}"
                              : part.source;
  return out;
}

result<std::string> fill_in(std::string_view text, const value_finder& value) {
  std::string out;
  for (auto& part : cut_at_placeholders(text)) {
    auto found = part.is_name ? value(part.text) : part.text;
    if (!found)
      return error{ec::invalid_argument, std::string{part.text}};
    out += *found;
  }
  return out;
}

} // namespace coppice
