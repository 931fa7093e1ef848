// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/item_table.hpp"

#include "runtime/fill/item_fields.hpp"
#include "runtime/fill/payload_texts.hpp"
#include "runtime/fill/placeholders.hpp"
#include "runtime/json/encoding.hpp"
#include "runtime/spec/csv_reader.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/text_decoder.hpp"
#include "runtime/text/utf8.hpp"

#include <boost/algorithm/string/join.hpp>
#include <boost/algorithm/string/replace.hpp>

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>

namespace coppice {

namespace {

constexpr size_t max_title_rows = 100;
constexpr size_t max_table_columns = 1'000;

error bad_table_line(uint32_t line, const std::string& what) {
  return {ec::invalid_argument, "line " + std::to_string(line) + ' ' + what};
}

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

/// One way to read a file: a separator, and the header that it leads to.
struct table_reading {
  /// Greater is more likely.
  auto rank() const {
    return std::tuple{has_wanted, has_cells_below, header.cells.size() > 1,
                      -int64_t{header.line}};
  }

  /// Continues after the header.
  csv_reader rows;
  csv_row header{};
  /// The first row above the header that is too wide for a title.
  uint32_t wide_line = 0;
  /// The first row, if that could also be the header of a single column.
  uint32_t unclear_line = 0;
  bool has_wanted = false;
  /// Whether the separator also splits the row below the header.
  bool has_cells_below = false;
};

bool has_columns(const csv_row& x, const std::vector<std::string>& wanted) {
  std::set<std::string> keys;
  for (auto& cell : x.cells)
    keys.insert(column_key(cell));
  return !wanted.empty() && std::ranges::all_of(wanted, [&](auto& name) {
    return keys.contains(column_key(name));
  });
}

/// Returns no header if the text has no rows.
table_reading find_header(const csv_reader& start,
                          const std::vector<std::string>& wanted) {
  table_reading out{start};
  std::vector<std::pair<uint32_t, size_t>> above;
  for (auto reader = start; !out.has_wanted && above.size() < max_title_rows;) {
    auto row = reader.next();
    if (!row)
      break;
    above.emplace_back(row->line, row->width());
    out.has_wanted = has_columns(*row, wanted);
    if (out.has_wanted || out.header.line == 0
        || (out.header.width() < 2 && row->width() > 1)) {
      out.rows = reader;
      out.header = std::move(*row);
    }
  }
  for (auto [line, width] : above)
    if (line < out.header.line && out.wide_line == 0
        && width >= std::max<size_t>(out.header.width(), 2))
      out.wide_line = line;
  if (auto first = csv_reader{start}.next();
      first && !out.has_wanted && first->cells.size() == 1
      && first->cells[0].find(' ') == std::string::npos
      && out.header.line > first->line
      && std::ranges::count(above, out.header.line - 1,
                            &std::pair<uint32_t, size_t>::first)
           > 0)
    out.unclear_line = first->line;
  auto below = csv_reader{out.rows}.next();
  out.has_cells_below
    = below && below->cells.size() > 1 && out.header.cells.size() > 1;
  return out;
}

bool is_number_or_empty(const std::string& cell) {
  return cell.find_first_not_of("0123456789.,+- ") == cell.npos;
}

/// Returns whether a row has only a word such as "Total", and numbers.
bool is_row_of_totals(const csv_row& x) {
  static const std::set<std::string> words{"total", "totals", "grand_total",
                                           "sum",   "summe",  "gesamt"};
  return x.cells.size() > 1 && words.contains(column_key(x.cells[0]))
         && std::all_of(x.cells.begin() + 1, x.cells.end(), is_number_or_empty);
}

result<> check_header(const table_reading& x) {
  auto& header = x.header;
  if (header.has_bad_quote)
    return bad_table_line(header.line, "has a quote that is not closed");
  if (header.width() > max_table_columns)
    return bad_table_line(header.line, "has more than 1000 columns");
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

result<> check_wanted_columns(const proto::Table& x,
                              const std::vector<std::string>& wanted) {
  const std::vector<std::string> all{x.columns().begin(), x.columns().end()};
  for (auto& name : wanted)
    if (auto key = column_key(name); std::ranges::count(all, key) == 0) {
      auto meant = nearest(key, all);
      return bad_table_line(
        x.header_line(),
        "has no column " + in_quotes(name)
          + (meant.empty() ? "; it has " + in_quotes(boost::join(all, ", "))
                           : "; did you mean " + in_quotes(meant) + "?"));
    }
  return ok();
}

result<std::string> row_as_json(const csv_row& x, const csv_row& header,
                                const std::vector<std::string>& names) {
  if (x.has_bad_quote)
    return bad_table_line(x.line, "has a quote that is not closed, or text "
                                  "after a closing quote");
  if (x.cells.size() < names.size() || x.width() > names.size())
    return bad_table_line(x.line, "has " + std::to_string(x.cells.size())
                                    + (x.cells.size() == 1 ? " cell" : " cells")
                                    + ", but the header on line "
                                    + std::to_string(header.line) + " has "
                                    + std::to_string(names.size()));
  if (x.cells == header.cells && names.size() > 1)
    return bad_table_line(x.line, "repeats the header");
  std::string out;
  for (size_t i = 0; i < names.size(); ++i)
    if (!names[i].empty())
      out += (out.empty() ? "{" : ",") + json_string_of(names[i]) + ':'
             + json_string_of(x.cells[i]);
    else if (!x.cells[i].empty())
      return bad_table_line(x.line, "has a cell in column "
                                      + std::to_string(i + 1)
                                      + ", which has no name on line "
                                      + std::to_string(header.line));
  if (out.size() >= max_item_bytes)
    return bad_table_line(x.line, "is longer than 16 KiB with the names of its "
                                  "columns; put large data into a file");
  return out + '}';
}

result<proto::Table> read_rows(table_reading x,
                               const std::vector<std::string>& wanted) {
  auto okay = check_header(x);
  auto names = okay ? name_columns(x.header) : okay.error();
  if (!names)
    return names.error();
  proto::Table out;
  out.set_header_line(x.header.line);
  for (auto& name : names.value())
    if (!name.empty())
      out.add_columns(name);
  if (okay = check_wanted_columns(out, wanted); !okay)
    return okay.error();
  csv_row last;
  std::vector<uint32_t> without_first_cell;
  auto first = csv_reader{x.rows}.next().value_or(csv_row{}).line;
  while (auto row = x.rows.next()) {
    auto json = row_as_json(*row, x.header, names.value());
    if (!json)
      return json.error();
    if (out.rows_size() == static_cast<int>(max_pieces))
      return bad_table_line(row->line, "is beyond the limit of 10000000 rows");
    out.add_rows(std::move(json.value()));
    if (row->cells[0].empty())
      without_first_cell.push_back(row->line);
    last = std::move(*row);
  }
  if (out.rows_size() > 2 && without_first_cell == std::vector{first})
    return bad_table_line(first,
                          "looks like a row of units, because only it has "
                          "no first cell; remove it, or move it down");
  if (is_row_of_totals(last))
    return bad_table_line(
      last.line, "looks like a row of totals; remove it, or move it up");
  if (out.rows().empty())
    return bad_table_line(x.header.line, "is a header without rows below it");
  return out;
}

/// Returns the readings that are most likely.
std::vector<table_reading>
likely_readings(std::string_view text, const std::vector<std::string>& wanted) {
  // Excel obeys a first line such as "sep=;".
  auto is_declared
    = text.starts_with("sep=") && text.find_first_of("\r\n") == 5;
  std::vector<table_reading> out;
  for (auto separator : is_declared ? text.substr(4, 1) : ",;\t")
    out.push_back(
      find_header({text.substr(is_declared ? 5 : 0), separator}, wanted));
  auto best = std::ranges::max_element(out, {}, &table_reading::rank)->rank();
  std::erase_if(out, [&](auto& x) { return x.rank() != best; });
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
      auto name = without_blanks(inside);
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

result<proto::Table> read_table(std::string_view bytes,
                                const std::vector<std::string>& wanted) {
  auto text = decode_text(bytes);
  if (auto okay = check_table_text(text); !okay)
    return okay.error();
  std::optional<result<proto::Table>> out;
  for (auto& reading : likely_readings(text, wanted)) {
    if (reading.header.line == 0)
      return error{ec::invalid_argument, "is empty"};
    auto table = read_rows(reading, wanted);
    if (out && *out && table
        && !std::ranges::equal(out->value().rows(), table.value().rows()))
      return bad_table_line(reading.header.line,
                            "can be split at several separators; put quotes "
                            "around the cells that contain one");
    if (!out || (!*out && table))
      out = std::move(table);
  }
  return out.value_or(error{ec::invalid_argument, "is empty"});
}

result<proto::Table> read_table_for(const proto::TaskSpec& x,
                                    std::string_view bytes) {
  if (auto okay = check_column_spelling(x); !okay)
    return okay.error();
  std::vector<std::string> wanted;
  for (auto& name : item_fields_in(x))
    wanted.push_back(name.substr(item_field_prefix.size()));
  return read_table(bytes, wanted);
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
         + boost::join(x.columns(), ", ");
}

} // namespace coppice
