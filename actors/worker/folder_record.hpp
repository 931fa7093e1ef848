// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/error.hpp"

#include <filesystem>
#include <optional>
#include <vector>

// The `FolderRecord` in the folder of an attempt. All functions block on the
// disk.

namespace coppice {

/// Writes the record for this boot of the machine. If that fails, the folder
/// has none, and is only of no use to later attempts.
void write_record(const std::filesystem::path& folder, proto::FolderRecord x);

void remove_record(const std::filesystem::path& folder);

/// Returns the record of a folder if it has one, and if its files are intact.
std::optional<proto::FolderRecord>
read_record(const std::filesystem::path& folder);

/// Syncs the folders, and marks their records as valid beyond this boot.
/// @pre They are on one file system, and nothing writes to them any more.
result<>
sync_recorded_folders(const std::vector<std::filesystem::path>& folders);

/// Returns the folder or log that *path* stands for. An attempt that has taken
/// over a command has links to those of the attempt that started it.
std::filesystem::path follow_takeover(const std::filesystem::path& path);

} // namespace coppice
