// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/ignore_files.hpp"
#include "proto/task.pb.h"

namespace coppice {

/// Lists the files of one input on the user's machine, after applying excludes
/// and ignore files.
/// @param listed The rules read from the `exclude_from` files.
result<file_scan> scan_input(const std::string& path,
                             const proto::TaskFiles& of,
                             const std::filesystem::path& base,
                             std::vector<const ignore_rules*> listed);

/// Returns a warning if an exclude pattern probably does not do what the user
/// intends; otherwise an empty string.
std::string warning_for_exclude(const std::string& pattern,
                                const std::filesystem::path& base);

} // namespace coppice
