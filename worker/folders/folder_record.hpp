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

/// Writes the record with the machine's current boot id. If that fails, the
/// folder has no record, which only means that later attempts cannot reuse it.
void write_record(const std::filesystem::path& folder, proto::FolderRecord x);

void remove_record(const std::filesystem::path& folder);

/// Returns the record of a folder if it has one, and if its files are intact.
std::optional<proto::FolderRecord>
read_record(const std::filesystem::path& folder);

/// Syncs the folders, and marks their records as valid beyond this boot.
/// @pre The folders are on one file system, and nothing writes to them any
///      more.
result<>
sync_recorded_folders(const std::vector<std::filesystem::path>& folders);

/// Resolves *path* if it is a link to another attempt's folder or log. An
/// attempt that has taken over a command has such links to the attempt that
/// started the command.
std::filesystem::path follow_takeover(const std::filesystem::path& path);

} // namespace coppice
