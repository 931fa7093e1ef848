// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <filesystem>

namespace coppice {

/// Copies a large checkpoint into the folder of an attempt, where it replaces
/// one that the node has not taken yet.
/// @returns The path of the copy, which the caller reports to the node.
result<std::filesystem::path>
write_snapshot(const std::filesystem::path& folder,
               const std::filesystem::path& from);

struct attempt_folders {
  std::filesystem::path attempt;
  std::filesystem::path work;
};

/// Does the same for *from* together with the working folder. If that fails,
/// leaves the reason for the node instead, so that the command continues.
/// @returns An empty path if snapshots have taken too much time.
result<std::filesystem::path>
write_folder_snapshot(const attempt_folders& folders,
                      const std::filesystem::path& from);

} // namespace coppice
