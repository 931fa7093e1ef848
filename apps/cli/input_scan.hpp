// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/ignore_files.hpp"
#include "proto/task.pb.h"

namespace coppice {

/// Finds the files of one input on the user's machine, with all that leaves
/// some out.
/// @param listed The rules of `exclude_from`.
result<file_scan> scan_input(const std::string& path,
                             const proto::TaskFiles& of,
                             const std::filesystem::path& base,
                             std::vector<const ignore_rules*> listed);

/// Returns why an exclude cannot mean what it says; empty if it can.
std::string doubt_exclude(const std::string& pattern,
                          const std::filesystem::path& base);

} // namespace coppice
