// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/attempt_files.hpp"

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

/// Names in the folder of an attempt: the prefix of a checkpoint from Python
/// that is all that the command has changed, and the reason why no snapshot
/// could be taken.
inline constexpr auto only_change_name = ".coppice-only";
inline constexpr auto refusal_name = ".coppice-refused";

/// Replaces `only_change_name` if the program may have printed since the moment
/// that the checkpoint describes.
inline constexpr auto late_change_name = ".coppice-late";

/// A file in the folder of an attempt that exists once the command must stop.
inline constexpr auto stopping_name = ".coppice-stopping";

/// Environment variable with the working folder, if checkpoints include that.
inline constexpr auto saved_folder_variable = "COPPICE_SAVED_FOLDER";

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
  /// Only files of its owner are read, because the node has more rights.
  attempt_context at{};
  /// Set if a checkpoint includes the working folder.
  std::optional<proto::TaskFiles> rules{};
  /// See `CommandNews`.
  std::optional<uint64_t> output_bytes{};
  int64_t output_ms = 0;
};

/// What the file store must get for a checkpoint.
enum class large_checkpoint_kind : uint8_t {
  /// A folder or a large file.
  named,
  /// The same, with the working folder as it is by then.
  named_and_folder,
  /// A `folder_snapshot` with its copies.
  captured,
};

struct checkpoint_content {
  std::optional<std::string> bytes;
  /// With *bytes*; see `CheckpointInfo`.
  proto::FileEntry named{};
  /// Set instead of *bytes* if the checkpoint belongs in the file store.
  std::filesystem::path large{};
  large_checkpoint_kind kind = large_checkpoint_kind::named;
  /// Why newer files could not be read.
  std::vector<std::string> problems{};
  /// See `OutputMark`.
  std::optional<uint64_t> output_bytes{};
};

/// Reads the newest file that can be read. May block for ever, since the files
/// can be anywhere.
checkpoint_content read_checkpoint_files(const checkpoint_files& xs);

} // namespace coppice
