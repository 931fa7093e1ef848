// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Reads the rows of a spreadsheet as the items of a distributed job.

#pragma once

#include "proto/http.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Reads a CSV file with commas, semicolons or tabs, in UTF-8 or UTF-16. The
/// header is the first row that has all the columns *wanted*. If none are
/// wanted, it is the first row with several cells. Narrower rows above it are a
/// title, and each row below it must have one cell for each column.
/// @returns `invalid_argument`, which names the line if there is one to blame.
result<proto::Table> read_table(std::string_view bytes,
                                const std::vector<std::string>& wanted);

/// Reads a table that must have the columns for the placeholders of *x*.
result<proto::Table> read_table_for(const proto::TaskSpec& x,
                                    std::string_view bytes);

/// Returns the rows as the value of a job's `split`.
std::string as_split_text(const proto::Table& x);

/// Describes how a table was read: "3 rows with the columns a, b".
std::string describe_table(const proto::Table& x);

} // namespace coppice
