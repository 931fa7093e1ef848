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

/// Is set for a command whose checkpoint is its files to resume from.
inline constexpr auto resumes_variable = "COPPICE_RESUMES";

/// Why such a command can name no other.
inline constexpr auto resumes_instead
  = "the task has --resume, whose files are its checkpoint";

/// Returns whether *path* is a folder, or too large to be kept in a shard.
bool is_large_checkpoint(const std::filesystem::path& path);

/// Files that a command has named as its checkpoint.
struct checkpoint_files {
  /// Newest first.
  std::vector<std::filesystem::path> paths;
  /// A file that has changed after this time is passed over; Unix time in
  /// milliseconds, 0: none is.
  int64_t named_ms = 0;
  /// If set, only files of this user count: the node can read more.
  std::optional<uid_t> owner{};
  /// Folder of the attempt.
  std::filesystem::path folder{};
};

struct checkpoint_content {
  std::optional<std::string> bytes;
  /// Instead: a folder or a large file, which belongs in the store of files.
  std::filesystem::path large{};
  /// Why newer files could not be read.
  std::vector<std::string> problems;
};

/// Reads the newest file that can be read. May block for ever, since the files
/// can be anywhere.
checkpoint_content read_checkpoint_files(const checkpoint_files& xs);

} // namespace coppice
