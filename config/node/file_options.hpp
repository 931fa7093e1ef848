// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/option_table.hpp"

#include <vector>

namespace coppice {

/// Adds the options of the config section `files` to the option table.
void add_files(std::vector<option>& xs);

/// Checks that the `files` options are consistent, and that the S3 keys can be
/// read.
result<> check_file_options(const node_config& x);

} // namespace coppice
