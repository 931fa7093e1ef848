// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

inline constexpr size_t max_csv_columns = 1'000;

/// One row of a CSV file.
struct csv_row {
  /// Returns the number of cells up to the last one that is not empty.
  size_t width() const;

  /// Where it begins, from 1.
  uint32_t line = 0;
  /// At most one more than `max_csv_columns`, which stands for all the rest.
  std::vector<std::string> cells{};
  /// The first character as it is written; a quote, if the first cell has one.
  char first = 0;
  /// It begins with '#', and the reader has comments.
  bool is_comment = false;
  /// A quote is not closed, or text follows the closing quote.
  bool has_bad_quote = false;
};

/// Splits text into rows as RFC 4180 does, with any separator and line end.
/// Blanks around a cell are dropped, unless they are within its quotes.
class csv_reader {
public:
  /// @param has_comments A row that begins with '#' ends with its line, even
  ///                     within quotes.
  csv_reader(std::string_view text, char separator, bool has_comments)
    : rest_(text),
      separator_(separator),
      has_comments_(has_comments) {
    // nop
  }

  /// Returns the next row that is not empty.
  std::optional<csv_row> next();

  /// Returns the next row that is neither empty nor a comment.
  std::optional<csv_row> next_plain();

private:
  void read_cell(csv_row& out);

  /// @returns Whether the closing quote was found.
  bool read_quoted(std::string& out, bool ends_with_line);

  std::string_view without_padding(std::string_view x) const;

  std::string_view rest_;
  char separator_;
  bool has_comments_;
  uint32_t line_ = 1;
};

} // namespace coppice
