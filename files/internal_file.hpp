// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <sys/types.h>

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

// Files in the folder of an attempt that the node and its command exchange. The
// command's user can put anything in their place.

namespace coppice {

/// Replaces a file in one step, without a sync. The command's user can read it.
result<> write_internal_file(const std::filesystem::path& path,
                             std::string_view bytes);

/// Returns the content of a regular file; empty if it cannot be read.
/// @param owner If set, the file must belong to this user.
std::string read_internal_file(const std::filesystem::path& path,
                               std::optional<uid_t> owner);

} // namespace coppice
