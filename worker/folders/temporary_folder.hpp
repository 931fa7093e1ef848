// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"

#include <filesystem>

namespace coppice {

// The private `TMPDIR` of a command. Its name follows from the *folder* of the
// attempt, so the next incarnation finds it. All functions block on the disk.

/// Returns the folder that contains them all: the node's `TMPDIR`, or /tmp.
const std::filesystem::path& temporary_folders_root();

/// Returns the path, which is short, because sockets have short names.
std::filesystem::path temporary_folder_of(const std::filesystem::path& folder);

/// @param user The owner; null for the node's user.
/// @returns Whether the folder was created.
bool make_temporary_folder(const std::filesystem::path& folder,
                           const proto::CommandUser* user);

void remove_temporary_folder(const std::filesystem::path& folder);

/// Like `remove_temporary_folder`, but keeps an empty folder for a later
/// command: on some disks, renaming is much faster than removing and creating.
/// @pre The command's processes have ended.
void recycle_temporary_folder(const std::filesystem::path& folder);

} // namespace coppice
