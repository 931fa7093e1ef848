// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/listing.hpp"

#include "config/slurm/job_values.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/text/printable.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <algorithm>
#include <cstring>

namespace coppice::slurm {

namespace {

error invalid_format(std::string_view text) {
  return {ec::invalid_argument,
          "Invalid format specification: " + in_quotes(text)};
}

/// Takes `[.][WIDTH]` from the front of *text*.
void take_width(std::string_view& text, listing_column& out) {
  out.is_right_aligned = text.starts_with('.');
  text.remove_prefix(out.is_right_aligned || text.starts_with('-') ? 1 : 0);
  auto digits = text.substr(0, text.find_first_not_of("0123456789"));
  out.width = parse_number(digits, 10'000).value_or(out.width);
  text.remove_prefix(digits.size());
}

std::string render_cell(const listing_column& x, std::string_view value,
                        std::string_view cut_mark) {
  auto text = printable(value);
  if (x.width > 0 && text.size() > x.width)
    text = std::string{utf8_prefix(text, x.width - cut_mark.size())}.append(
      cut_mark);
  const std::string padding(x.width - std::min(x.width, text.size()), ' ');
  return (x.is_right_aligned ? padding + text : text + padding) + x.suffix;
}

listing_layout all_columns(std::span<const listing_field> fields) {
  listing_layout out;
  for (auto [first, last] : {std::pair{'a', 'z'}, {'A', 'Z'}})
    for (auto letter = first; letter <= last; ++letter)
      if (auto x = std::ranges::find(fields, letter, &listing_field::letter);
          x != fields.end())
        out.push_back({std::string{x->heading}, x->key, 0, false, "|"});
  out.back().suffix.clear();
  return out;
}

} // namespace

result<listing_layout>
parse_percent_format(std::string_view text,
                     std::span<const listing_field> fields) {
  if (text == "%all")
    return all_columns(fields);
  listing_layout out(1); // For the text before the first field.
  for (size_t at = 0; (at = text.find('%')) != text.npos;) {
    out.back().suffix = text.substr(0, at);
    auto rest = text.substr(at + 1);
    auto& column = out.emplace_back();
    take_width(rest, column);
    auto field = std::ranges::find(fields, rest.empty() ? '%' : rest[0],
                                   &listing_field::letter);
    if (field == fields.end() || field->letter == 0 || rest.starts_with("all"))
      return invalid_format(text.substr(at));
    column.heading = field->heading;
    column.key = field->key;
    text = rest.substr(1);
  }
  out.back().suffix = text;
  return out;
}

result<listing_layout> parse_named_format(std::string_view text,
                                          std::span<const listing_field> fields,
                                          std::string_view empty_fields) {
  if (to_lower(text) == "all")
    return all_columns(fields);
  auto empty = split_list(to_lower(empty_fields), " ");
  listing_layout out;
  for (auto& entry : split_list(text)) {
    auto colon = entry.find(':');
    auto name = to_lower(entry.substr(0, colon));
    auto field = std::ranges::find_if(
      fields, [&](auto& x) { return to_lower(x.name) == name; });
    auto has_values = field != fields.end();
    if (!has_values && std::ranges::count(empty, name) == 0)
      return invalid_format(entry);
    auto& column = out.emplace_back(listing_column{
      has_values ? std::string{field->heading} : to_upper(name),
      has_values ? field->key : "", colon == entry.npos ? 20u : 0u});
    if (colon == entry.npos)
      continue;
    auto rest = std::string_view{entry}.substr(colon + 1);
    take_width(rest, column);
    column.suffix = rest;
  }
  return out;
}

std::string render_row(const listing_layout& layout, const variables& row,
                       std::string_view cut_mark) {
  std::string out;
  for (auto& x : layout)
    out += render_cell(x, value_in(row, x.key), cut_mark);
  return out;
}

std::string render_heading(const listing_layout& layout) {
  std::string out;
  for (auto& x : layout)
    out += render_cell(x, x.heading, {});
  return out;
}

std::string render_details(const words& lines, const variables& row,
                           bool is_one_line) {
  auto find = [&](std::string_view name) -> std::optional<std::string_view> {
    auto i = row.find(name);
    return i == row.end() || i->second.empty() ? std::string_view{"(null)"}
                                               : i->second;
  };
  words out;
  for (auto& text : lines)
    out.push_back(printable(fill_in(text, find).value()));
  return is_one_line ? join_list(out, " ") + '\n'
                     : join_list(out, "\n   ") + "\n\n";
}

result<> sort_rows(std::vector<variables>& rows, std::string_view order,
                   std::span<const listing_field> fields) {
  auto keys = split_list(order);
  std::ranges::reverse(keys);
  for (auto& key : keys) {
    auto field = std::ranges::find(fields, key.back(), &listing_field::letter);
    if (field == fields.end() || key.find_first_not_of("+-") + 1 != key.size())
      return error{ec::invalid_argument,
                   "Invalid sort specification: " + in_quotes(key)};
    std::ranges::stable_sort(rows, [&](auto& x, auto& y) {
      auto sign = strverscmp(value_in(x, field->key).c_str(),
                             value_in(y, field->key).c_str());
      return key[0] == '-' ? sign > 0 : sign < 0;
    });
  }
  return ok();
}

} // namespace coppice::slurm
