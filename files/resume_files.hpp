// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/folder_snapshot.hpp"
#include "proto/command.pb.h"

#include <functional>
#include <mutex>
#include <optional>

namespace coppice {

/// Stores the working folder of a command as its checkpoints, each whole or not
/// at all. All functions block, and only `check_fit` may run concurrently with
/// another.
class resume_files {
public:
  struct checkpoint {
    /// Already attached to the attempt, unless it is the part of a rank.
    proto::StoredTree tree;
    proto::CheckpointInfo info;
  };

  /// `nullopt` if there is nothing new. A rank always has a part.
  using saved = result<std::optional<checkpoint>>;

  /// @param initial_digest Restart files with this digest are not saved; see
  ///                       `FolderRecord`.
  resume_files(attempt_context at, proto::TaskFiles files,
               uint64_t initial_digest = 0);

  /// Records the current files as already saved.
  /// @param stored The checkpoint that they have just been placed from.
  void mark_as_saved(const manifest& stored = {});

  /// Checks that a stop would lose nothing: the files are within the store's
  /// limits, and the store has space for them.
  result<> check_fit(const file_access& how) const;

  /// Saves a snapshot of a running command's files, unless nothing has changed
  /// since the last save. The command is frozen while changed files are copied.
  /// @param named What a command without restart files has named.
  /// @param is_bad_moment See `copy_rules`.
  /// @returns `conflict` if the files change even while the command is frozen.
  saved save_running(const file_access& how, const command_freezer& hold,
                     const std::filesystem::path& named = {},
                     const std::function<bool()>& is_bad_moment = nullptr);

  /// Saves the snapshot that `coppice checkpoint` has left in *folder*.
  saved save_captured(const file_access& how,
                      const std::filesystem::path& folder);

  /// Saves what a command has left, unless it has changed nothing.
  saved save_ended(const file_access& how);

  /// Saves what a command has left that failed by itself, if its restart files
  /// have changed.
  saved save_failed(const file_access& how);

private:
  snapshot_source source(std::filesystem::path named = {}) const {
    return {at_, files_, placed_, saved_, std::move(named)};
  }

  /// Sets `inputs_`, unless that is done.
  result<> prepare(const file_access& how);

  /// Returns what compares *x* with its stored version; null if it is small.
  std::shared_ptr<file_changes> changes_of(const scanned_file& x) const;

  /// Returns the entry with the chunks of *x*, if it need not be read.
  const proto::FileEntry* find_chunks(const scanned_file& x) const;

  result<> check_fit(const file_access& how, const scanned_files& xs,
                     uint64_t needed_bytes) const;

  /// Estimates how much of *xs* the store does not have.
  uint64_t unsaved_bytes(const scanned_files& xs) const;

  void set_saved(folder_snapshot x);

  /// @param counts_others Whether it is enough if other files have changed
  ///                      since the last save.
  bool is_worth_saving(const scanned_files& xs, bool counts_others) const;

  /// Returns the files of a snapshot as the upload must read them.
  /// @param copies The folder with its copies.
  result<scanned_files> locate(const folder_snapshot& snapshot,
                               const std::filesystem::path& copies) const;

  saved store(const file_access& how, folder_snapshot snapshot,
              const std::filesystem::path& copies = {});

  attempt_context at_;

  proto::TaskFiles files_;
  const placed_inputs placed_;

  /// The inputs whose chunks a checkpoint may refer to.
  std::optional<manifest> inputs_;

  /// Folder for the node's copies. The command's user cannot access it.
  std::filesystem::path own_copies_;

  uint64_t initial_digest_;

  /// Digest of the restart files in the checkpoint; 0 if that is not known.
  uint64_t saved_digest_ = 0;

  /// The next snapshot of a rank must copy all files.
  bool has_lost_snapshot_ = false;

  /// The files at the start, if they needed no saving.
  std::optional<file_stamps> first_;

  /// The last checkpoint, or else the files at the start.
  folder_snapshot saved_;

  /// Held to change `saved_`, and by `check_fit` to read it.
  std::unique_ptr<std::mutex> saved_lock_ = std::make_unique<std::mutex>();
};

} // namespace coppice
