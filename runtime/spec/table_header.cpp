// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/table_header.hpp"

#include "runtime/fill/item_fields.hpp"
#include "runtime/text/name_rule.hpp"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

constexpr size_t max_title_rows = 100;

/// Greater is more likely.
auto rank_of_reading(const table_reading& x) {
  return std::tuple{x.has_wanted, x.is_in_section, x.has_cells_below,
                    x.header.cells.size() > 1, -int64_t{x.header.line}};
}

class header_finder {
public:
  header_finder(const std::vector<std::string>& wanted,
                std::optional<bool> comments)
    : wanted_(wanted),
      comments_(comments) {
    // nop
  }

  /// In a file that begins with a section, prefers the first section of data
  /// that has the wanted columns.
  table_reading find(const csv_reader& start) const {
    std::optional<table_reading> out;
    auto reader = start;
    if (auto row = reader.next_plain(); row && begins_section(*row))
      for (; row && !(out && (out->has_wanted || wanted_.empty()));
           row = reader.next_plain())
        if (begins_data(*row))
          if (auto found = find_from(reader, true); !out || found.has_wanted)
            out = std::move(found);
    return out ? *out : find_from(start, false);
  }

private:
  /// Illumina's sheets have "[Data]", or names such as "[BCLConvert_Data]".
  static bool begins_data(const csv_row& x) {
    return begins_section(x)
           && ('_' + column_key(x.cells[0])).ends_with("_data");
  }

  bool has_columns(const csv_row& x) const {
    std::set<std::string> keys;
    for (auto& cell : x.cells)
      keys.insert(column_key(cell));
    return !wanted_.empty() && std::ranges::all_of(wanted_, [&](auto& name) {
      return keys.contains(column_key(name));
    });
  }

  table_reading find_from(const csv_reader& start, bool is_in_section) const {
    table_reading out{.rows = start, .is_in_section = is_in_section};
    std::vector<std::pair<uint32_t, size_t>> above;
    for (auto reader = start;
         !out.has_wanted && above.size() < max_title_rows;) {
      auto row = reader.next_plain();
      if (!row || (is_in_section && begins_section(*row)))
        break;
      above.emplace_back(row->line, row->width());
      out.has_wanted = has_columns(*row);
      if (out.has_wanted || out.header.line == 0
          || (out.header.width() < 2 && row->width() > 1)) {
        out.rows = reader;
        out.header = std::move(*row);
      }
    }
    out = with_header_in_comments(start, out);
    for (auto [line, width] : above)
      if (line < out.header.line && out.wide_line == 0
          && width >= std::max<size_t>(out.header.width(), 2))
        out.wide_line = line;
    if (auto first = csv_reader{start}.next_plain();
        first && !out.has_wanted && first->cells.size() == 1
        && !first->cells[0].contains(' ') && out.header.line > first->line
        && std::ranges::contains(above, out.header.line - 1,
                                 &std::pair<uint32_t, size_t>::first))
      out.unclear_line = first->line;
    auto below = csv_reader{out.rows}.next_plain();
    out.has_cells_below
      = below && below->cells.size() > 1 && out.header.cells.size() > 1;
    return out;
  }

  /// A header may begin with '#', as in "#SampleID".
  /// @param plain The reading in which all such lines are comments.
  table_reading with_header_in_comments(csv_reader reader,
                                        const table_reading& plain) const {
    auto out = plain;
    std::optional<csv_row> below = csv_row{};
    while (auto row = reader.next()) {
      if (!row->is_comment && row->line >= plain.header.line)
        break;
      if (below && below->line < row->line)
        below = csv_reader{reader}.next_plain();
      if (!row->is_comment || (below && !fits_columns(*below, row->width())))
        continue;
      table_reading found{.rows = reader,
                          .header = *row,
                          .has_wanted = has_columns(*row),
                          .is_in_section = plain.is_in_section};
      if (found.has_wanted
          && !(plain.has_wanted && below && below->line == plain.header.line))
        return found;
      if (found.has_wanted != plain.has_wanted
          || out.header.line != plain.header.line)
        continue;
      if (!found.has_wanted && row->width() > 1 && !row->cells[0].contains(' '))
        out = std::move(found);
      else if (!comments_.has_value() && out.comment_line == 0)
        out.comment_line = row->line;
    }
    return out;
  }

  const std::vector<std::string>& wanted_;

  std::optional<bool> comments_;
};

} // namespace

std::vector<table_reading>
likely_readings(std::string_view text, const std::vector<std::string>& wanted,
                std::optional<bool> comments) {
  // Excel obeys a first line such as "sep=;".
  auto is_declared
    = text.starts_with("sep=") && text.find_first_of("\r\n") == 5;
  std::vector<table_reading> out;
  for (auto separator : is_declared ? text.substr(4, 1) : ",;\t")
    out.push_back(header_finder{wanted, comments}.find(
      {text.substr(is_declared ? 5 : 0), separator, comments.value_or(true)}));
  auto best
    = rank_of_reading(*std::ranges::max_element(out, {}, rank_of_reading));
  std::erase_if(out, [&](auto& x) { return rank_of_reading(x) != best; });
  return out;
}

result<> check_header(const table_reading& x) {
  auto& header = x.header;
  if (header.has_bad_quote)
    return bad_table_line(header.line, "has a quote that is not closed");
  if (header.width() > max_csv_columns)
    return bad_table_line(header.line, "has more than 1000 columns");
  if (x.comment_line != 0)
    return unclear_comment(x.comment_line);
  if (x.wide_line != 0)
    return bad_table_line(x.wide_line, "is as wide as the header on line "
                                         + std::to_string(header.line)
                                         + "; remove what is above the header");
  if (x.unclear_line != 0)
    return bad_table_line(
      x.unclear_line, "may be a title, or the header of a single column; "
                      "name a column in a placeholder, or put an empty line "
                      "below the title");
  if (!x.has_wanted && std::ranges::all_of(header.cells, is_number_or_empty))
    return bad_table_line(header.line, "has numbers, but the first row must "
                                       "name the columns");
  if (header.width() == 1 && header.cells[0].find('|') != std::string::npos)
    return bad_table_line(header.line, "has '|'; separate the cells with "
                                       "commas, semicolons or tabs");
  return ok();
}

bool fits_columns(const csv_row& x, size_t columns) {
  return x.cells.size() >= columns && x.width() <= columns;
}

bool begins_section(const csv_row& x) {
  if (x.width() != 1 || !x.cells[0].starts_with('[')
      || !x.cells[0].ends_with(']'))
    return false;
  auto name = std::string_view{x.cells[0]}.substr(1, x.cells[0].size() - 2);
  return is_name(name, 128, "_- ") && is_plain_letter(name[0]);
}

bool is_number_or_empty(const std::string& cell) {
  return cell.find_first_not_of("0123456789.,+- ") == cell.npos;
}

error bad_table_line(uint32_t line, const std::string& what) {
  return {ec::invalid_argument, "line " + std::to_string(line) + ' ' + what};
}

error unclear_comment(uint32_t line) {
  return bad_table_line(
    line, "begins with '#', but is as wide as a row; skip such lines with "
          "--table-comments, or read them with --no-table-comments (in a "
          "definition or a program, set table_comments to true or false)");
}

} // namespace coppice
