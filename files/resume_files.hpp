// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/placed_inputs.hpp"
#include "files/restart_scan.hpp"
#include "proto/command.pb.h"

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// Called with true to freeze a command for a few more seconds, or with false
/// to let it continue.
using command_freezer = std::function<void(bool)>;

/// Saves checkpoints for `--resume`: a command's restart files and, if the
/// store accepts them, its outputs so far. All functions block, and only
/// `check_fit` may run concurrently with another.
class resume_files {
public:
  struct checkpoint {
    /// Already attached to the attempt.
    proto::StoredTree tree;
    proto::CheckpointInfo info;
  };

  /// `nullopt` if there is nothing new.
  using saved = result<std::optional<checkpoint>>;

  /// @param initial_digest Restart files with this digest are not saved; see
  ///                       `FolderRecord`.
  resume_files(attempt_context at, proto::TaskFiles files,
               uint64_t initial_digest = 0);

  /// Records the current files as already saved.
  void mark_as_saved();

  /// Checks that a stop would lose nothing: the restart files and the outputs
  /// are within the store's limits, and the store has space for the outputs.
  result<> check_fit(const file_access& how) const;

  /// Saves a consistent snapshot of a running command's files, unless nothing
  /// has changed since the last save. The command is frozen while changed files
  /// are copied.
  /// @returns `conflict` if the files change even while the command is frozen.
  saved save_running(const file_access& how, const command_freezer& hold);

  /// Saves what a command has left, unless it has changed nothing.
  saved save_ended(const file_access& how);

  /// Saves what a command has left that failed by itself, if its restart files
  /// have changed. Unlike the other saves, this never leaves out the outputs.
  saved save_failed(const file_access& how);

  /// Returns why the last save has left out the outputs; empty if it has not.
  const std::string& outputs_failure() const {
    return outputs_failure_;
  }

private:
  using listing = scanned_files;

  using stamps = file_stamps;

  struct capture_rules {
    bool adds_outputs = false;
    /// Also copy the files that have not changed recently.
    bool copies_all = false;
  };

  /// Reads `inputs_`, unless that is done.
  result<> read_inputs(const file_access& how);

  /// Returns the input that *x* is an unchanged copy of; null if there is none.
  const proto::FileEntry* find_input(const scanned_file& x) const;

  result<listing> scan(bool adds_outputs) const;

  result<> check_fit(const file_access& how, bool adds_outputs,
                     bool needs_space = false) const;

  /// Estimates how much of *xs* the store does not have.
  uint64_t unsaved_bytes(const listing& xs) const;

  void set_saved(stamps xs);

  /// Calls `save(true)` to include the outputs. If that fails in a way that a
  /// retry would not fix, calls `save(false)`.
  saved save_what_fits(const file_access& how,
                       const std::function<saved(bool)>& save);

  bool is_worth_saving(const listing& xs, bool adds_outputs) const;

  /// Returns a snapshot of the files that stays valid while the command
  /// continues.
  result<listing> capture(const command_freezer& hold, capture_rules rules);

  result<listing> copy_snapshot(const command_freezer& hold,
                                capture_rules rules);

  /// Reuses the stored chunk ids of an unchanged input or output, so that it is
  /// not read again.
  void add_stored_chunks(scanned_file& x) const;

  /// Returns the part of a file that needs no copy if the file has only grown.
  std::shared_ptr<stored_prefix> head_of(const scanned_file& x) const;

  saved store(const file_access& how, listing xs, bool adds_outputs);

  attempt_context at_;

  proto::TaskFiles files_;
  const placed_inputs placed_;

  /// The inputs whose chunks a checkpoint may refer to.
  std::optional<manifest> inputs_;

  /// Folder for the snapshot copies. The command's user cannot access it.
  std::filesystem::path copies_;

  uint64_t initial_digest_;

  /// Digest of the restart files in the checkpoint; 0 if that is not known.
  uint64_t saved_digest_ = 0;

  std::string outputs_failure_;

  /// The files at the start, if they needed no saving.
  std::optional<stamps> first_;

  /// Stamps of the files in the last checkpoint, or else of those at the start.
  stamps saved_;

  /// Held to change `saved_`, and by `check_fit` to read it.
  std::unique_ptr<std::mutex> saved_lock_ = std::make_unique<std::mutex>();

  /// Stamps of the files in the last snapshot.
  stamps captured_;

  /// The large files of the checkpoint, with their chunks.
  manifest stored_;

  /// Files last modified before this time were complete when `stored_` was
  /// read.
  int64_t stored_quiet_ns_ = 0;

  /// Paths of files that have changed in other ways than by growing.
  std::set<std::string> rewritten_;
};

} // namespace coppice
