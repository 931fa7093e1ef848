// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/attempt_files.hpp"
#include "proto/launcher.pb.h"

#include <filesystem>
#include <optional>
#include <vector>

// How an attempt gets the files that an earlier one has left on this node. All
// functions block on the disk.

namespace coppice {

/// The paths at which the earlier attempt's folder may be, in the order in
/// which the folder is moved through them.
using previous_folder = std::vector<std::filesystem::path>;

/// Returns the record of the earlier attempt's folder, if that is intact and
/// has this *work_id*.
std::optional<proto::FolderRecord> peek_record(const previous_folder& from,
                                               uint64_t work_id);

/// Makes the working folder of an earlier attempt, whose command succeeded,
/// that of the attempt *at*.
/// @returns Whether that worked. The old folder is gone either way.
bool take_working_folder(const previous_folder& from,
                         const attempt_context& at);

/// Moves the restart files and outputs over the inputs in the working folder.
/// @returns False if there are none, or if only a part was moved.
bool take_restart_files(const previous_folder& from, const attempt_context& at,
                        const proto::TaskFiles& files);

} // namespace coppice
