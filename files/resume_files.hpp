// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/attempt_files.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// Freezes a command for some seconds more, or lets it go on.
using command_holder = std::function<void(bool)>;

/// Saves the files that the next attempt of a command finds in place. All
/// functions block, and only those that are const may run beside another.
class resume_files {
public:
  /// A tree that is attached to the attempt; `nullopt` if there is nothing new.
  using saved = result<std::optional<proto::StoredTree>>;

  resume_files(attempt_place at, const proto::TaskFiles& files);

  /// Records the files that the command starts with.
  void note_start();

  /// Checks that the store would take the files as they are.
  result<> check_fit(const file_access& how) const;

  /// Saves one moment of a running command, unless nothing has changed since
  /// the last. The command is frozen while changed files are copied aside.
  /// @returns `conflict` if they keep changing all the same.
  saved save_running(const file_access& how, const command_holder& hold);

  /// Saves what a command has left, unless it has changed nothing.
  saved save_ended(const file_access& how);

private:
  using listing = std::vector<scanned_file>;

  using stamps = std::map<std::string, file_stamp>;

  result<listing> scan() const;

  /// Returns files that stay as they are while the command goes on.
  result<listing> capture(const command_holder& hold, bool copies_all);

  result<listing> copy_moment(const command_holder& hold, bool copies_all);

  /// Returns the part of a file that needs no copy if the file has only grown.
  std::shared_ptr<stored_head> head_of(const scanned_file& x) const;

  saved store(const file_access& how, const listing& xs);

  static stamps stamps_of(const listing& xs);

  attempt_place at_;

  std::vector<std::string> patterns_;

  /// Has the copies; the user of the command cannot reach it.
  std::filesystem::path copies_;

  /// The files at the start; absent if an earlier incarnation has started it.
  std::optional<stamps> first_;

  /// Those of the checkpoint, or else those at the start.
  stamps saved_;

  /// Those that were last captured.
  stamps captured_;

  /// The large files of the checkpoint, with their chunks.
  manifest stored_;

  /// Paths of files that have changed in other ways than by growing.
  std::set<std::string> rewritten_;
};

} // namespace coppice
