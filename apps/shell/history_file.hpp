// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <filesystem>
#include <string>

namespace coppice {

/// Maximum number of lines in a history.
inline constexpr int max_history_lines = 1'000;

/// Adds a line to a history in libedit's format, which only its owner can read.
/// Keeps what other shells have added, and never leaves half a file. Does
/// nothing if *file* is a device, such as a link to `/dev/null`.
/// @returns `system_failure`
result<> add_to_history(const std::filesystem::path& file,
                        const std::string& line);

} // namespace coppice
