// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/option_table.hpp"

#include <vector>

namespace coppice {

/// Adds the rows of the section `files`.
void add_files(std::vector<option>& xs);

/// Checks that these options fit together, and that the keys can be read.
result<> check_file_options(const node_config& x);

} // namespace coppice
