// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/chunk_cache.hpp"
#include "files/restart_scan.hpp"
#include "proto/task.pb.h"

#include <cstddef>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

namespace coppice {

/// Finds regular files that a command has written, and that are neither outputs
/// nor excluded. Blocks on the disk.
/// @param folder Where the command has worked.
/// @param cache Supplies the input manifests. An input whose manifest is not
///              cached counts as written.
/// @param skips Says of a path and its stamp whether to leave it out, too.
/// @returns At most *limit* paths, in order.
std::vector<std::string> find_unnamed_files(
  const std::filesystem::path& folder, const proto::TaskFiles& files,
  chunk_cache* cache, size_t limit,
  const std::function<bool(const std::string&, const file_stamp&)>& skips
  = nullptr);

/// Lists, for a message, the files that a command with `--resume` has written,
/// and that the next attempt will not get; empty if there are none.
/// @param saved The files that it will get.
std::string list_left_behind(const attempt_context& at, proto::TaskFiles files,
                             chunk_cache* cache, const scanned_files& saved);

/// Returns the warning for a result of `list_left_behind`.
std::string left_behind_warning(const attempt_key& key,
                                const std::string& names);

} // namespace coppice
