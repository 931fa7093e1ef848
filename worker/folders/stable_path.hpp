// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/task_id.hpp"

#include <filesystem>
#include <string>

namespace coppice {

// While a command without `--folder` runs, the folder of its attempt is at a
// path that depends only on the task, and a link takes its place. All functions
// block on the disk.

/// Returns the stable path for the attempt whose folder is *folder*.
std::filesystem::path stable_path_of(const std::filesystem::path& folder,
                                     const task_id& task);

/// Creates the folder if it does not exist.
/// @returns False if the path is taken. The folder then stays where it is.
bool move_to_stable_path(const std::filesystem::path& folder,
                         const task_id& task);

/// Undoes `move_to_stable_path`; does nothing for any other folder. Removes
/// the folder if it is empty.
/// @param has_processes Processes may still write to the stable path, so it
///                      stays taken until the node restarts.
void leave_stable_path(const std::filesystem::path& folder,
                       bool has_processes = false);

/// Returns the stable path if *folder* is there, or else *folder*.
std::string real_path_of(const std::filesystem::path& folder);

/// Frees the stable paths to which nothing in the folder *attempts* links.
void free_stable_paths(const std::filesystem::path& attempts);

} // namespace coppice
