// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <filesystem>

namespace coppice {

// Detects files that were deleted from an environment, for example by a cleaner
// of scratch space. Both functions block on the disk.

inline constexpr auto inventory_suffix = ".inventory";

/// Lists the names below *folder* in a file next to its record.
result<> write_inventory(const std::filesystem::path& folder);

/// Returns whether every listed name still exists. This costs one `stat` for
/// each folder, because only folders that have changed are searched.
/// @returns `not_found` if there is no list.
result<bool> has_whole_inventory(const std::filesystem::path& folder);

} // namespace coppice
