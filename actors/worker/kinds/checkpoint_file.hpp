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

/// Files that a command has named as its checkpoint.
struct checkpoint_files {
  /// Newest first.
  std::vector<std::filesystem::path> paths;
  /// A file that has changed after this time is passed over; Unix time in
  /// milliseconds, 0: none is.
  int64_t named_ms = 0;
  /// If set, only files of this user count: the node can read more.
  std::optional<uid_t> owner{};
};

struct checkpoint_content {
  std::optional<std::string> bytes;
  /// Why newer files could not be read.
  std::vector<std::string> problems;
};

/// Reads the newest file that can be read. May block for ever, since the files
/// can be anywhere.
checkpoint_content read_checkpoint_files(const checkpoint_files& xs);

} // namespace coppice
