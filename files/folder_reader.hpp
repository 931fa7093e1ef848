// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"

#include <cstddef>
#include <filesystem>
#include <string_view>

// The worker's side of a `FolderRequest`.

namespace coppice {

/// Maximum bytes of file data in one reply.
inline constexpr size_t folder_part_bytes = size_t{240} << 10;

/// Name of the file, in the folder of an attempt, that has the `TaskFiles` of a
/// command that has succeeded.
inline constexpr auto unstored_entry = ".coppice-outputs";

/// Returns whether the node has put the entry *name* into the folder of an
/// attempt for its own use.
bool is_internal_entry(std::string_view name);

/// Answers a request from an attempt's folder. Follows no links. Reads only
/// files that belong to the folder's owner, unless that is the node's user.
result<proto::FolderReply> read_folder(const std::filesystem::path& folder,
                                       proto::FolderRequest x);

} // namespace coppice
