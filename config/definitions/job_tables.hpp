// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/definitions/definition_file.hpp"

#include <filesystem>

namespace coppice {

/// Replaces the `table` of each job with a `split` that has the rows of that
/// file.
/// @param base The folder against which relative paths are resolved.
/// @returns `invalid_argument` with file, line and key of what is wrong.
result<> load_tables(definition_file& x, const std::filesystem::path& base);

} // namespace coppice
