// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/option_parser.hpp"

#include <span>

// Renders the tables that `squeue`, `sinfo` and `sacct` print. A row maps keys
// to cell texts.

namespace coppice::slurm {

/// A column that users can select in a format string.
struct listing_field {
  /// The field's letter in `%` formats; 0 if it has none.
  char letter = 0;
  /// The field's name in `--Format` lists; case-insensitive.
  std::string_view name;
  std::string_view heading;
  /// Key of the field's value in a row.
  std::string_view key;
};

struct listing_column {
  std::string heading;
  std::string_view key;
  /// Longer values are truncated to this width; 0 means unlimited.
  size_t width = 0;
  bool is_right_aligned = false;
  /// Text that is printed after the column.
  std::string suffix{};
};

using listing_layout = std::vector<listing_column>;

/// Parses a format such as `%.18i %t`, or `%all`.
result<listing_layout>
parse_percent_format(std::string_view text,
                     std::span<const listing_field> fields);

/// Parses a format such as `JobID:.18,State`.
/// @param empty_fields The names of further fields, with blanks between them,
///                     for which Coppice has no values.
result<listing_layout> parse_named_format(std::string_view text,
                                          std::span<const listing_field> fields,
                                          std::string_view empty_fields);

/// Renders the line of a row, without a line end.
/// @param cut_mark Replaces the end of a truncated value.
std::string render_row(const listing_layout& layout, const variables& row,
                       std::string_view cut_mark = {});

std::string render_heading(const listing_layout& layout);

/// Renders a record as `scontrol show` does. In *lines*, `{{key}}` stands for a
/// value of *row*.
std::string render_details(const words& lines, const variables& row,
                           bool is_one_line);

/// Sorts *rows* by a list of letters, each with `-` for descending order.
result<> sort_rows(std::vector<variables>& rows, std::string_view order,
                   std::span<const listing_field> fields);

} // namespace coppice::slurm
