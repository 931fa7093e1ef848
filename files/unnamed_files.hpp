// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/restart_scan.hpp"

// The files that a command has created or changed, and that are not among its
// declared outputs. All functions block on the disk.

namespace coppice {

/// Lists those files by their paths in the working folder, without excluded
/// files, caches and virtual environments. A list of only folders is empty.
result<scanned_files> find_unnamed_files(const attempt_context& at,
                                         const proto::TaskFiles& files);

/// Moves scanned files to their paths below *folder*.
/// @pre No process of the command is left.
/// @returns Whether all of it was moved.
bool move_files(const scanned_files& xs, const std::filesystem::path& folder,
                const std::optional<file_owner>& owner);

} // namespace coppice
