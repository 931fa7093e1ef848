// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Finds the separator and the header of a CSV file.

#pragma once

#include "runtime/error.hpp"
#include "runtime/spec/csv_reader.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// One way to read a file: a separator, and the header that it leads to.
struct table_reading {
  /// Continues after the header.
  csv_reader rows;
  /// Has line 0 if the text has no rows.
  csv_row header{};
  /// The first row above the header that is too wide for a title.
  uint32_t wide_line = 0;
  /// The first row, if that could also be the header of a single column.
  uint32_t unclear_line = 0;
  /// A comment above the header that could also be the header.
  uint32_t comment_line = 0;
  bool has_wanted = false;
  /// Whether the header is in a section such as "[Data]".
  bool is_in_section = false;
  /// Whether the separator also splits the row below the header.
  bool has_cells_below = false;
};

/// Returns the readings that are most likely; at least one.
/// @param wanted Columns that the header must have.
/// @param comments Whether lines that begin with '#' are comments, if known.
std::vector<table_reading>
likely_readings(std::string_view text, const std::vector<std::string>& wanted,
                std::optional<bool> comments);

/// Refuses a header that is malformed, or may be something else.
result<> check_header(const table_reading& x);

/// Returns whether *x* has a cell for each of *columns*, and no more text.
bool fits_columns(const csv_row& x, size_t columns);

/// Returns whether *x* has only a name in brackets, such as "[Settings]".
bool begins_section(const csv_row& x);

bool is_number_or_empty(const std::string& cell);

/// Returns `invalid_argument` with "line N WHAT".
error bad_table_line(uint32_t line, const std::string& what);

/// Returns the error for a line that may be a comment or a row.
error unclear_comment(uint32_t line);

} // namespace coppice
