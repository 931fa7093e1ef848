// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/chunk_cache.hpp"
#include "proto/task.pb.h"

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

namespace coppice {

/// Finds regular files that a command has written, and that are neither outputs
/// nor excluded. Blocks on the disk.
/// @param folder Where the command has worked.
/// @param cache Supplies the input manifests. An input whose manifest is not
///              cached counts as written.
/// @returns At most *limit* paths, in order.
std::vector<std::string> find_unnamed_files(const std::filesystem::path& folder,
                                            const proto::TaskFiles& files,
                                            chunk_cache* cache, size_t limit);

} // namespace coppice
