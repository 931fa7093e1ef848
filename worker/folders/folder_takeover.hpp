// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/attempt_files.hpp"
#include "proto/launcher.pb.h"
#include "runtime/files/input_update.hpp"

#include <filesystem>
#include <optional>
#include <set>
#include <vector>

// How an attempt gets the files that an earlier one has left on this node. All
// functions block on the disk.

namespace coppice {

/// The paths at which the earlier attempt's folder may be, in the order in
/// which the folder is moved through them.
using previous_folder = std::vector<std::filesystem::path>;

/// Returns the record of the earlier attempt's folder, if that is intact.
std::optional<proto::FolderRecord> peek_record(const previous_folder& from);

/// Makes the working folder of an earlier attempt, whose command succeeded,
/// that of the attempt *at*.
/// @returns Whether that worked.
bool take_working_folder(const previous_folder& from,
                         const attempt_context& at);

/// The result of `take_restart_files`. Paths are relative to the working
/// folder.
struct taken_files {
  /// False if there were no restart files, or if only a part was moved.
  bool is_complete = false;

  /// The moved files that are not unchanged inputs.
  std::set<std::string> overlaid{};

  /// With conflicts, nothing was moved.
  input_update inputs{};
};

/// Moves what a checkpoint would have over the inputs in the working folder,
/// except for the copies of inputs that have been replaced.
taken_files take_restart_files(const previous_folder& from,
                               const attempt_context& at,
                               const proto::TaskFiles& files,
                               const input_versions& inputs = {});

} // namespace coppice
