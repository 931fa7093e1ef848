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

/// Most bytes of a file in one reply.
inline constexpr size_t folder_part_bytes = size_t{240} << 10;

/// Name of the file, in the folder of an attempt, that has the `TaskFiles` of a
/// command that has succeeded.
inline constexpr auto unstored_entry = ".coppice-outputs";

/// Returns whether the node has put the entry *name* into the folder of an
/// attempt for its own use.
bool is_nodes_own(std::string_view name);

/// Answers from the folder of an attempt. Follows no link, and reads no file of
/// another user than the owner of that folder, unless that is the node's own.
result<proto::FolderReply> read_folder(const std::filesystem::path& folder,
                                       const proto::FolderRequest& x);

} // namespace coppice
