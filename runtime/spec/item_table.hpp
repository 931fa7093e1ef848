// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Reads the rows of a spreadsheet as the items of a distributed job.

#pragma once

#include "proto/http.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Maximum size of all rows as JSON. They must fit into a stored list.
inline constexpr size_t max_table_bytes = size_t{180} << 20;

/// The same for rows in a spec: the highest `task.max_payload`.
inline constexpr size_t max_inline_table_bytes = size_t{16} << 20;

struct table_options {
  /// Columns that the table must have.
  std::vector<std::string> wanted{};
  /// Whether lines that begin with '#' are comments. Absent: they are, but one
  /// that may be a row is refused.
  std::optional<bool> comments{};
  size_t max_bytes = max_table_bytes;
};

/// Reads a CSV file with commas, semicolons or tabs, in UTF-8. The header is
/// the first row that has all wanted columns. If none are wanted, it is the
/// first row with several cells. Narrower rows above it are a title, and each
/// row below it must have one cell for each column. Of a file with sections,
/// only one section of data counts.
/// @returns `invalid_argument`, which names the line if there is one to blame.
result<proto::Table> read_table(std::string_view text,
                                const table_options& how);

/// Adds the columns that the texts, row files and piece names of *x* use.
/// @returns `invalid_argument` for a placeholder that would stay in the text.
result<> add_wanted_columns(const proto::TaskSpec& x, table_options& out);

/// Returns a row of a table with another *text* in one of its columns.
std::string with_cell(std::string_view row, std::string_view column,
                      std::string_view text);

/// Returns the rows as the value of a job's `split`.
std::string as_split_text(const proto::Table& x);

/// Describes how a table was read: "3 rows with the columns a, b".
std::string describe_table(const proto::Table& x);

} // namespace coppice
