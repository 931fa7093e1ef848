// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/restart_scan.hpp"
#include "proto/command.pb.h"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// Freezes a command for some seconds more, or lets it go on.
using command_holder = std::function<void(bool)>;

/// Saves the files that the next attempt of a command finds in place: its
/// restart files, and its outputs so far if the store takes them. All functions
/// block, and only `check_fit` may run beside another.
class resume_files {
public:
  struct checkpoint {
    /// It is attached to the attempt.
    proto::StoredTree tree;
    proto::CheckpointInfo info;
  };

  /// `nullopt` if there is nothing new.
  using saved = result<std::optional<checkpoint>>;

  /// @param initial_digest See `FolderRecord`. Such files are not saved.
  resume_files(attempt_place at, proto::TaskFiles files,
               uint64_t initial_digest = 0);

  /// Records that the files as they are need no saving.
  void mark_as_saved();

  /// Checks that the store would take the restart files as they are.
  result<> check_fit(const file_access& how) const;

  /// Saves one moment of a running command, unless nothing has changed since
  /// the last. The command is frozen while changed files are copied aside.
  /// @returns `conflict` if they keep changing all the same.
  saved save_running(const file_access& how, const command_holder& hold);

  /// Saves what a command has left, unless it has changed nothing.
  saved save_ended(const file_access& how);

  /// Returns why the last save has left out the outputs; empty if it has not.
  const std::string& outputs_failure() const {
    return outputs_failure_;
  }

private:
  using listing = scanned_files;

  using stamps = file_stamps;

  struct capture_rules {
    bool adds_outputs = false;
    /// Even the files that have not changed for long.
    bool copies_all = false;
  };

  result<listing> scan(bool adds_outputs) const;

  result<> check_fit(const file_access& how, bool adds_outputs) const;

  /// Calls *save* to add the outputs, and if that fails, to leave them out.
  saved save_what_fits(const file_access& how,
                       const std::function<saved(bool)>& save);

  bool is_worth_saving(const listing& xs, bool adds_outputs) const;

  /// Returns files that stay as they are while the command goes on.
  result<listing> capture(const command_holder& hold, capture_rules rules);

  result<listing> copy_moment(const command_holder& hold, capture_rules rules);

  /// Spares an output from being read if it has not changed since it was
  /// stored.
  void add_stored_chunks(scanned_file& x) const;

  /// Returns the part of a file that needs no copy if the file has only grown.
  std::shared_ptr<stored_head> head_of(const scanned_file& x) const;

  saved store(const file_access& how, listing xs, bool adds_outputs);

  attempt_place at_;

  proto::TaskFiles files_;

  /// Has the copies; the user of the command cannot reach it.
  std::filesystem::path copies_;

  uint64_t initial_digest_;

  /// Digest of the restart files in the checkpoint; 0 if that is not known.
  uint64_t saved_digest_ = 0;

  std::string outputs_failure_;

  /// The files at the start, if they needed no saving.
  std::optional<stamps> first_;

  /// Those of the checkpoint, or else those at the start.
  stamps saved_;

  /// Those that were last captured.
  stamps captured_;

  /// The large files of the checkpoint, with their chunks.
  manifest stored_;

  /// Files with an earlier time were complete when `stored_` was read.
  int64_t stored_quiet_ns_ = 0;

  /// Paths of files that have changed in other ways than by growing.
  std::set<std::string> rewritten_;
};

} // namespace coppice
