// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/csv_reader.hpp"

#include <algorithm>
#include <array>

namespace coppice {

size_t csv_row::width() const {
  auto out = cells.size();
  while (out > 0 && cells[out - 1].empty())
    --out;
  return out;
}

std::optional<csv_row> csv_reader::next() {
  while (!rest_.empty()) {
    csv_row out{line_, {}};
    for (read_cell(out); rest_.starts_with(separator_); read_cell(out))
      rest_.remove_prefix(1);
    rest_.remove_prefix(rest_.starts_with("\r\n") ? 2 : rest_.empty() ? 0 : 1);
    ++line_;
    if (out.width() > 0 || out.has_bad_quote)
      return out;
  }
  return std::nullopt;
}

void csv_reader::read_cell(csv_row& out) {
  auto& cell = out.cells.emplace_back();
  rest_ = without_padding(rest_);
  auto is_quoted = rest_.starts_with('"');
  if (is_quoted && !read_quoted(cell))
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
}

bool csv_reader::read_quoted(std::string& out) {
  for (rest_.remove_prefix(1); !rest_.empty();) {
    auto is_pair = rest_.starts_with("\"\"") || rest_.starts_with("\r\n");
    auto c = rest_[0] == '\r' ? '\n' : rest_[0];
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
