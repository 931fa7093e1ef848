// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/csv_reader.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace coppice {

size_t csv_row::width() const {
  auto out = cells.size();
  while (out > 0 && cells[out - 1].empty())
    --out;
  return out;
}

std::optional<csv_row> csv_reader::next() {
  while (!rest_.empty()) {
    csv_row out{line_};
    rest_ = without_padding(rest_);
    out.first = rest_.empty() ? '\0' : rest_[0];
    out.is_comment = has_comments_ && out.first == '#';
    for (read_cell(out); rest_.starts_with(separator_); read_cell(out))
      rest_.remove_prefix(1);
    rest_.remove_prefix(rest_.starts_with("\r\n") ? 2 : rest_.empty() ? 0 : 1);
    ++line_;
    if (out.width() > 0 || out.has_bad_quote)
      return out;
  }
  return std::nullopt;
}

std::optional<csv_row> csv_reader::next_plain() {
  auto out = next();
  while (out && out->is_comment)
    out = next();
  return out;
}

void csv_reader::read_cell(csv_row& out) {
  std::string cell;
  rest_ = without_padding(rest_);
  auto is_quoted = rest_.starts_with('"');
  if (is_quoted && !read_quoted(cell, out.is_comment))
    out.has_bad_quote = true;
  const std::array<char, 3> ends{separator_, '\r', '\n'};
  auto plain
    = rest_.substr(0, rest_.find_first_of(ends.data(), 0, ends.size()));
  rest_.remove_prefix(plain.size());
  plain = plain.substr(0, plain.find_last_not_of(" \t") + 1);
  if (!is_quoted)
    cell = plain;
  else if (!plain.empty())
    out.has_bad_quote = true;
  if (out.cells.size() <= max_csv_columns)
    out.cells.push_back(std::move(cell));
  else if (!cell.empty())
    out.cells.back() = std::move(cell);
}

bool csv_reader::read_quoted(std::string& out, bool ends_with_line) {
  for (rest_.remove_prefix(1); !rest_.empty();) {
    auto is_pair = rest_.starts_with("\"\"") || rest_.starts_with("\r\n");
    auto c = rest_[0] == '\r' ? '\n' : rest_[0];
    if (c == '\n' && ends_with_line)
      break;
    rest_.remove_prefix(is_pair ? 2 : 1);
    if (c == '"' && !is_pair)
      return true;
    line_ += c == '\n' ? 1 : 0;
    out += c;
  }
  return false;
}

std::string_view csv_reader::without_padding(std::string_view x) const {
  auto blanks = separator_ == '\t' ? " " : " \t";
  return x.substr(std::min(x.find_first_not_of(blanks), x.size()));
}

} // namespace coppice
