// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Inputs such as "{{item.reads}}", which give each piece the file of its row.

#pragma once

#include "proto/http.pb.h"
#include "proto/task.pb.h"
#include "runtime/error.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace coppice {

/// Returns whether *x* is a local path with `{{item.COLUMN}}`.
bool names_row_file(const proto::FileInput& x);

/// Sets `is_row` for such inputs of a job with a table, and clears their trees.
void mark_row_files(proto::TaskSpec& x);

/// Returns the path of an input in each row; empty if one of its cells is.
/// @returns `invalid_argument` with the rest of a sentence about the table.
result<std::vector<std::string>> paths_in_rows(const proto::Table& x,
                                               const std::string& input);

/// Returns the column if *input* is only its placeholder; otherwise empty.
std::string column_of_input(const std::string& input);

/// Checks that the rows give their pieces usable names, each only once.
/// @returns `invalid_argument`, which names the line.
result<> check_row_names(const proto::Table& x, const proto::Split& split);

} // namespace coppice
