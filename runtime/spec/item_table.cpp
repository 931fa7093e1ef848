// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/item_table.hpp"

#include "runtime/fill/item_fields.hpp"
#include "runtime/fill/payload_texts.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/json/encoding.hpp"
#include "runtime/json/json_members.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/spec/table_header.hpp"
#include "runtime/text/size_text.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"
#include "runtime/text/utf8.hpp"

#include <boost/algorithm/string/replace.hpp>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

namespace coppice {

namespace {

std::string json_string_of(std::string_view x) {
  return '"' + encode_for(destination::json_string, x).value_or("") + '"';
}

result<> check_table_text(std::string_view text) {
  if (text.starts_with("PK\x03\x04") || text.starts_with("\xD0\xCF\x11\xE0"))
    return error{ec::invalid_argument,
                 "is a workbook, not a text file; save its sheet as CSV"};
  auto end = std::min(first_invalid_utf8(text), text.find('\0'));
  if (end >= text.size())
    return ok();
  auto before = text.substr(0, end);
  auto line = std::max(std::ranges::count(before, '\n'),
                       std::ranges::count(before, '\r'));
  return bad_table_line(static_cast<uint32_t>(line + 1),
                        "is not UTF-8 text; save the file as \"CSV UTF-8\"");
}

/// Returns whether a row has only a word such as "Total", and numbers.
bool is_row_of_totals(const csv_row& x) {
  static const std::set<std::string> words{"total", "totals", "grand_total",
                                           "sum",   "summe",  "gesamt"};
  return x.cells.size() > 1 && words.contains(column_key(x.cells[0]))
         && std::all_of(x.cells.begin() + 1, x.cells.end(), is_number_or_empty);
}

/// Returns whether each cell is a word such as "string".
bool is_row_of_types(const csv_row& x) {
  static const std::set<std::string> words{
    "bool", "boolean", "categorical", "char",   "character", "chr",
    "date", "dbl",     "double",      "factor", "file",      "float",
    "int",  "integer", "logical",     "number", "numeric",   "path",
    "str",  "string",  "text"};
  return x.width() > 1 && std::ranges::all_of(x.cells, [](auto& cell) {
           return cell.empty() || words.contains(column_key(cell));
         });
}

/// Returns an empty name for a column that must have no data.
result<std::vector<std::string>> name_columns(const csv_row& header) {
  std::vector<std::string> out;
  for (size_t i = 0; i < header.width(); ++i) {
    auto key = column_key(header.cells[i]);
    // R and pandas write row numbers into a first column without a name.
    if (key.empty() && (i == 0 || !header.cells[i].empty()))
      key = "column_" + std::to_string(i + 1);
    if (!key.empty() && std::ranges::count(out, key) > 0)
      return bad_table_line(header.line,
                            "has two columns named " + in_quotes(key));
    out.push_back(std::move(key));
  }
  return out;
}

std::string without_separators(std::string x) {
  std::erase_if(x, [](char c) { return c == '_' || c == '-' || c == '.'; });
  return x;
}

result<> check_wanted_columns(const proto::Table& x,
                              const std::vector<std::string>& wanted) {
  const std::vector<std::string> all{x.columns().begin(), x.columns().end()};
  for (auto& name : wanted)
    if (auto key = column_key(name); std::ranges::count(all, key) == 0) {
      // A name with other separators is meant, not one with another number.
      auto same
        = std::ranges::find(all, without_separators(key), without_separators);
      auto meant = same == all.end() ? nearest(key, all) : *same;
      return bad_table_line(
        x.header_line(),
        "has no column " + in_quotes(name)
          + (meant.empty() ? "; it has " + in_quotes(join(all, ", "))
                           : "; did you mean " + in_quotes(meant) + "?"));
    }
  return ok();
}

result<std::string> row_as_json(const csv_row& x, const csv_row& header,
                                const std::vector<std::string>& names) {
  if (x.has_bad_quote)
    return bad_table_line(x.line, "has a quote that is not closed, or text "
                                  "after a closing quote");
  if (!fits_columns(x, names.size()))
    return bad_table_line(x.line, "has "
                                    + (x.cells.size() > max_csv_columns
                                         ? "more than 1000 cells"
                                         : plural(x.cells.size(), "cell"))
                                    + ", but the header on line "
                                    + std::to_string(header.line) + " has "
                                    + std::to_string(names.size()));
  if (x.cells == header.cells && names.size() > 1)
    return bad_table_line(x.line, "repeats the header");
  auto too_long = [&] {
    return bad_table_line(x.line, "is longer than 16 KiB with the names of its "
                                  "columns; put large data into a file");
  };
  std::string out;
  for (size_t i = 0; i < names.size(); ++i)
    if (out.size() + names[i].size() + x.cells[i].size() >= max_item_bytes)
      return too_long();
    else if (!names[i].empty())
      out += (out.empty() ? "{" : ",") + json_string_of(names[i]) + ':'
             + json_string_of(x.cells[i]);
    else if (!x.cells[i].empty())
      return bad_table_line(x.line, "has a cell in column "
                                      + std::to_string(i + 1)
                                      + ", which has no name on line "
                                      + std::to_string(header.line));
  if (out.size() >= max_item_bytes)
    return too_long();
  return out + '}';
}

/// Checks that no samples are lost if the table ends at *section*.
result<> check_end_of_data(table_reading& x, const csv_row& section) {
  if (!x.is_in_section)
    return bad_table_line(
      section.line, "may begin another section; remove that, begin the "
                    "table with a line [Data], or put the cell in quotes");
  while (auto row = x.rows.next_plain())
    if (row->cells == x.header.cells && row->width() > 1)
      return bad_table_line(row->line, "repeats the header");
  return ok();
}

/// Returns the next row that is no note; `nullopt` at the end of the data.
result<std::optional<csv_row>> next_data_row(table_reading& x,
                                             const table_options& how) {
  while (auto row = x.rows.next()) {
    // Some programs quote every cell, so quotes mean data only in other files.
    if (begins_section(*row) && (x.is_in_section || row->first == '[')) {
      COPPICE_TRY(check_end_of_data(x, *row));
      break;
    }
    if (std::ranges::any_of(row->cells,
                            [](auto& y) { return y.starts_with("#q2:"); }))
      continue; // The types of a QIIME 2 sheet.
    if (!row->is_comment)
      return row;
    if (!how.comments.has_value()
        && (row->has_bad_quote || fits_columns(*row, x.header.width())))
      return unclear_comment(row->line);
  }
  return std::optional<csv_row>{};
}

/// Finds a first or last row that is probably no data.
class odd_rows {
public:
  void add(csv_row x) {
    without_first_cell_ += x.cells[0].empty() ? 1 : 0;
    of_types_ += is_row_of_types(x) ? 1 : 0;
    if (++rows_ == 1)
      first_ = x;
    last_ = std::move(x);
  }

  result<> check() const {
    if (rows_ > 2 && without_first_cell_ == 1 && first_.cells[0].empty())
      return bad_table_line(first_.line,
                            "looks like a row of units, because only it has "
                            "no first cell; remove it, or move it down");
    if (rows_ > 1 && of_types_ == 1 && is_row_of_types(first_))
      return bad_table_line(
        first_.line, "looks like a row of types; remove it, or move it down");
    if (is_row_of_totals(last_))
      return bad_table_line(
        last_.line, "looks like a row of totals; remove it, or move it up");
    return ok();
  }

private:
  csv_row first_;
  csv_row last_;
  int rows_ = 0;
  int without_first_cell_ = 0;
  int of_types_ = 0;
};

result<proto::Table> read_rows(table_reading x, const table_options& how) {
  COPPICE_TRY(check_header(x));
  auto names = COPPICE_TRY(name_columns(x.header));
  proto::Table out;
  out.set_header_line(x.header.line);
  for (auto& name : names)
    if (!name.empty())
      out.add_columns(name);
  COPPICE_TRY(check_wanted_columns(out, how.wanted));
  odd_rows odd;
  for (size_t bytes = 0;;) {
    auto row = COPPICE_TRY(next_data_row(x, how));
    if (!row)
      break;
    auto json = COPPICE_TRY(row_as_json(*row, x.header, names));
    if (out.rows_size() == static_cast<int>(max_pieces))
      return bad_table_line(row->line, "is beyond the limit of 10000000 rows");
    bytes += json.size();
    if (bytes > how.max_bytes)
      return bad_table_line(row->line, "is beyond the limit of "
                                         + render_bytes(how.max_bytes)
                                         + " for all rows, each with the names "
                                           "of its columns");
    out.add_rows(std::move(json));
    out.add_lines(row->line);
    odd.add(std::move(*row));
  }
  COPPICE_TRY(odd.check());
  if (out.rows().empty())
    return bad_table_line(x.header.line, "is a header without rows below it");
  return out;
}

/// Refuses a placeholder for a column that would stay in the text.
result<> check_column_spelling(proto::TaskSpec x) {
  result<> out = ok();
  for_each_text(x, [&](const char* field, std::string& text) {
    auto plain = with_plain_names(field, text);
    auto parts = cut_at_placeholders(plain);
    for (size_t i = 1; i < parts.size(); ++i) {
      auto inside = parts[i].source.substr(0, parts[i].source.find("}}"));
      auto name = trim(inside, space_or_tab);
      if (parts[i - 1].source == "{{" && name.starts_with(item_field_prefix))
        out = error{ec::invalid_argument,
                    "has no column for "
                      + in_quotes("{{" + std::string{inside} + "}}")
                      + "; write " + in_quotes("{{" + column_key(name) + "}}")};
    }
  });
  return out;
}

} // namespace

result<proto::Table> read_table(std::string_view text,
                                const table_options& how) {
  COPPICE_TRY(check_table_text(text));
  std::optional<result<proto::Table>> out;
  for (auto& reading : likely_readings(text, how.wanted, how.comments)) {
    if (reading.header.line == 0)
      return error{ec::invalid_argument, "is empty"};
    auto table = read_rows(reading, how);
    if (out && *out && table
        && !std::ranges::equal(out->value().rows(), table.value().rows()))
      return bad_table_line(reading.header.line,
                            "can be split at several separators; put quotes "
                            "around the cells that contain one");
    if (!out || (!*out && table))
      out = std::move(table);
  }
  return std::move(out).value_or(error{ec::invalid_argument, "is empty"});
}

result<> add_wanted_columns(const proto::TaskSpec& x, table_options& out) {
  COPPICE_TRY(check_column_spelling(x));
  auto names = item_fields_in(x);
  auto add = [&](const std::string& text) {
    for (auto& part : cut_at_placeholders(text))
      if (part.is_name && part.text.starts_with(item_field_prefix))
        names.emplace(part.text);
  };
  add(x.split().piece_name());
  for (auto& input : x.exec().files().inputs())
    if (input.is_row())
      add(input.path());
  for (auto& name : names)
    out.wanted.push_back(name.substr(item_field_prefix.size()));
  return ok();
}

std::string with_cell(std::string_view row, std::string_view column,
                      std::string_view text) {
  return '{'
         + join(json_members(row), ",",
                [&](auto& x) {
                  return json_string_of(x.name) + ':'
                         + (x.name == column ? json_string_of(text) : x.json);
                })
         + '}';
}

std::string as_split_text(const proto::Table& x) {
  std::string out;
  for (auto& row : x.rows())
    out += (out.empty() ? "[" : ",") + json_string_of(row);
  // Cells are data, whatever braces they have.
  return boost::replace_all_copy(out, "{{", "\\u007b\\u007b") + ']';
}

std::string describe_table(const proto::Table& x) {
  return std::to_string(x.rows_size()) + (x.rows_size() == 1 ? " row" : " rows")
         + " below line " + std::to_string(x.header_line()) + ", with "
         + (x.columns_size() == 1 ? "the column " : "the columns ")
         + join(x.columns(), ", ");
}

} // namespace coppice
