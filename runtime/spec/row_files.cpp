// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/row_files.hpp"

#include "runtime/fill/item_fields.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/spec/piece_turns.hpp"
#include "runtime/spec/table_header.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>
#include <unordered_map>

namespace coppice {

namespace {

bool names_column(const text_part& x) {
  return x.is_name && x.text.starts_with(item_field_prefix);
}

} // namespace

bool names_row_file(const proto::FileInput& x) {
  return x.job().empty()
         && std::ranges::any_of(cut_at_placeholders(x.path()), names_column);
}

void mark_row_files(proto::TaskSpec& x) {
  if (x.exec().files().inputs().empty())
    return;
  for (auto& input : *x.mutable_exec()->mutable_files()->mutable_inputs())
    if (names_row_file(input)) {
      input.set_is_row(true);
      input.clear_tree();
    }
}

result<std::vector<std::string>> paths_in_rows(const proto::Table& x,
                                               const std::string& input) {
  auto parts = cut_at_placeholders(input);
  std::vector<std::string> out;
  for (auto& row : x.rows()) {
    const item_fields cells{row};
    auto& path = out.emplace_back();
    auto is_complete = true;
    for (auto& part : parts) {
      if (part.is_name && !names_column(part))
        return error{ec::invalid_argument,
                     "has no column for " + in_quotes(part.source)
                       + "; the path of a row's file can use only its cells"};
      std::string text{part.text};
      if (part.is_name)
        text = COPPICE_TRY(cells.find(part.text));
      is_complete = is_complete && !text.empty();
      path += text;
    }
    if (!is_complete)
      path.clear();
  }
  return out;
}

std::string column_of_input(const std::string& input) {
  auto parts = cut_at_placeholders(input);
  return parts.size() == 1 && names_column(parts[0])
           ? column_key(parts[0].text.substr(item_field_prefix.size()))
           : "";
}

result<> check_row_names(const proto::Table& x, const proto::Split& split) {
  if (split.piece_name().empty())
    return ok();
  std::unordered_map<std::string, uint32_t> lines;
  for (auto i = 0; i < x.rows_size(); ++i) {
    auto name = piece_name_of(split, static_cast<uint32_t>(i), x.rows(i));
    if (!name)
      return bad_table_line(x.lines(i),
                            "has a wrong name: " + name.error().message);
    if (auto [first, is_new] = lines.emplace(name.value(), x.lines(i)); !is_new)
      return bad_table_line(x.lines(i),
                            "repeats the piece name " + in_quotes(name.value())
                              + " of line " + std::to_string(first->second));
  }
  return ok();
}

} // namespace coppice
