// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// One row of a CSV file.
struct csv_row {
  /// Returns the number of cells up to the last one that is not empty.
  size_t width() const;

  /// Where it begins, from 1.
  uint32_t line = 0;
  std::vector<std::string> cells;
  /// A quote is not closed, or text follows the closing quote.
  bool has_bad_quote = false;
};

/// Splits text into rows as RFC 4180 does, with any separator and line end.
/// Blanks around a cell are dropped, unless they are within its quotes.
class csv_reader {
public:
  csv_reader(std::string_view text, char separator, uint32_t first_line = 1)
    : rest_(text),
      separator_(separator),
      line_(first_line) {
    // nop
  }

  /// Returns the next row that is not empty.
  std::optional<csv_row> next();

private:
  void read_cell(csv_row& out);

  /// @returns Whether the closing quote was found.
  bool read_quoted(std::string& out);

  std::string_view without_padding(std::string_view x) const;

  std::string_view rest_;
  char separator_;
  uint32_t line_;
};

} // namespace coppice
