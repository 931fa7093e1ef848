// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/tables/tables.hpp"

namespace coppice {

/// The `tables::rewrite_fun` for a backup: it puts markers in place of the
/// private variables of tasks that have ended.
std::optional<std::string> omit_private_values(const table_view& view,
                                               std::string_view table_name,
                                               lmdb_row row);

} // namespace coppice
