// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <filesystem>
#include <string>

namespace coppice {

/// Returns a name for a crontab that does not depend on its content: the reader
/// and the absolute path, or `crontab` in place of the path for a pipe.
/// @param file As on the command line; `-` is the standard input.
/// @param reader USER@HOST
std::string crontab_source(const std::filesystem::path& file,
                           const std::string& reader);

} // namespace coppice
