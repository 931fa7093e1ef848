// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"
#include "runtime/error.hpp"

#include <filesystem>
#include <vector>

namespace coppice {

/// Returns the folders that only the node's user may enter: the data folder,
/// and the TLS folder unless it is shared with other programs.
std::vector<std::filesystem::path> private_folders_of(const node_config& x);

/// Takes all rights of other users away from the private folders, the
/// credential and the work folder. `worker.user` may still pass through the
/// work folder.
/// @pre `data.dir` is a data folder.
/// @returns The first failure, after it has tried all.
result<> close_folders(const node_config& x);

} // namespace coppice
