// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// Name of the folder in which `coppice checkpoint` leaves a large checkpoint,
/// in the folder of the attempt. The node takes it by renaming it.
inline constexpr auto snapshot_name = ".coppice-snapshot";

/// Environment variable that is set for a command with `--resume`, whose
/// restart files are its checkpoint.
inline constexpr auto resumes_variable = "COPPICE_RESUMES";

/// The error for a command with `--resume` that names another checkpoint.
inline constexpr auto resumes_instead
  = "the task has --resume, whose files are its checkpoint";

/// Returns whether *path* is a folder, or too large to be kept in a shard.
bool is_large_checkpoint(const std::filesystem::path& path);

/// Files that a command has named as its checkpoint.
struct checkpoint_files {
  /// Newest first.
  std::vector<std::filesystem::path> paths;
  /// Files that changed after this Unix time in milliseconds are skipped. 0
  /// skips none.
  int64_t named_ms = 0;
  /// If set, only files that this user owns are read, because the node has more
  /// rights than the command.
  std::optional<uid_t> owner{};
  /// Folder of the attempt.
  std::filesystem::path folder{};
};

struct checkpoint_content {
  std::optional<std::string> bytes;
  /// Set instead of *bytes* for a folder or a large file, which belongs in the
  /// file store.
  std::filesystem::path large{};
  /// Why newer files could not be read.
  std::vector<std::string> problems;
};

/// Reads the newest file that can be read. May block for ever, since the files
/// can be anywhere.
checkpoint_content read_checkpoint_files(const checkpoint_files& xs);

} // namespace coppice
