// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/placed_inputs.hpp"
#include "files/restart_scan.hpp"
#include "proto/launcher.pb.h"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

// Captures the working folder of a command at one moment. Both the node and
// `coppice checkpoint` do this. All functions block on the disk.

namespace coppice {

/// Names in the folder of an attempt: the snapshot that `coppice checkpoint`
/// has taken last, the list in it, and the list of the last stored snapshot.
inline constexpr auto moment_entry = ".coppice-moment";
inline constexpr auto snapshot_list_entry = "list";
inline constexpr auto saved_list_entry = ".coppice-saved";

/// The file in which `coppice checkpoint` keeps its `snapshot_budget`.
inline constexpr auto snapshot_budget_entry = ".coppice-budget";

/// Tells `coppice checkpoint` in the attempt's *folder* what to leave out, and
/// whether the task has restart files instead.
result<> write_snapshot_rules(const std::filesystem::path& folder,
                              proto::TaskFiles rules);

/// Returns no rules if none were written.
proto::TaskFiles read_snapshot_rules(const std::filesystem::path& folder);

/// Called with true to freeze a command for a few more seconds, or with false
/// to let it continue.
using command_freezer = std::function<void(bool)>;

/// The files of a checkpoint, with the stamps that they had in their folder.
struct folder_snapshot {
  /// Returns an empty snapshot if the list cannot be read.
  /// @param owner If set, the list must belong to this user.
  static folder_snapshot read(const std::filesystem::path& list,
                              std::optional<uid_t> owner);

  result<> write(const std::filesystem::path& list) const;

  /// Returns the file at a path in the checkpoint; null if there is none.
  const scanned_file* find(const std::string& path) const;

  /// Returns this snapshot's version of *x* if it has the chunks of that file,
  /// and the file cannot have changed since; otherwise null.
  const scanned_file* find_stored(const scanned_file& x) const;

  /// Returns the first *bytes* of the stored version of *x*; null if it does
  /// not have so many in whole chunks.
  std::shared_ptr<stored_prefix> prefix_of(const scanned_file& x,
                                           uint64_t bytes) const;

  /// What the command has named is below `checkpoint_entry`. Its regular files
  /// are not repeated below `work_entry`.
  scanned_files files{};

  /// Unix time in milliseconds.
  int64_t taken_ms = 0;

  /// See `CheckpointInfo`.
  proto::FileEntry named{};

  /// The command has changed nothing but the small file that it named.
  bool is_only_change = false;

  /// The positions in *files* that were copied, each with the size of the hole
  /// at the start of its copy.
  std::map<size_t, uint64_t> copies{};

  /// Paths of files that have changed in other ways than by growing.
  std::set<std::string> rewritten{};

  /// Has only the excludes that applied to this snapshot.
  proto::TaskFiles rules{};

  /// How long it took to copy what the command has named.
  std::chrono::nanoseconds named_copy_time{};
};

/// What to capture.
struct snapshot_source {
  const attempt_context& at;
  const proto::TaskFiles& files;
  const placed_inputs& placed;
  /// The last snapshot that the store has.
  const folder_snapshot& saved;
  /// The file or folder that the command has named; may be empty.
  std::filesystem::path named{};
};

/// Returns whether a write to *x* through a memory mapping, before the Unix
/// time *at_ms*, would show in its stamp.
bool is_quiet(const scanned_file& x, int64_t at_ms);

/// Lists a snapshot without copying any file.
result<folder_snapshot> list_snapshot(const snapshot_source& from);

struct copy_rules {
  /// Gets the copies, which are named after their positions.
  std::filesystem::path folder;
  /// Whether a regular file must be copied.
  std::function<bool(const scanned_file&)> selects;
  /// Whether only the new part of a file that has grown is copied.
  bool skips_prefixes = true;
  /// Null if the command cannot be frozen. Its other processes may then append
  /// to files during the copy.
  command_freezer hold = nullptr;
  /// If set, is asked once the command is frozen; true gives up the snapshot.
  std::function<bool()> is_bad_moment = nullptr;
  /// If set, returns `scanned_file::changes` for a file that is copied.
  std::function<std::shared_ptr<file_changes>(const scanned_file&)> changes_of
    = nullptr;
};

/// Takes a snapshot that stays valid while the command continues.
/// @returns `conflict` if the files keep changing.
result<folder_snapshot> capture_snapshot(const snapshot_source& from,
                                         const copy_rules& rules);

} // namespace coppice
