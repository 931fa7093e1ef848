// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <sys/types.h>

#include <cstddef>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

namespace coppice {

/// Reads a whole regular file.
/// @param owner If set, a file of anybody else is refused.
/// @returns `ec::system_failure` if it cannot be read, `ec::invalid_argument`
///          if it is not a regular file or has more than *limit* bytes.
result<std::string> read_small_file(const std::filesystem::path& path,
                                    size_t limit,
                                    std::optional<uid_t> owner = {});

/// Replaces the file by one with *bytes*. Follows no link in its place.
/// @returns `ec::system_failure` if that fails.
result<> write_small_file(const std::filesystem::path& path,
                          std::string_view bytes);

} // namespace coppice
