// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"

#include <string>
#include <vector>

namespace coppice {

/// Returns a sentence if the data folder of a running node is gone, and one for
/// each of its disks that has less than `storage.reserve` free.
std::vector<std::string> disk_problems(const node_config& x);

/// Returns a clause on what has filled the disk of a node's folder. It names no
/// file that must not be deleted.
/// @param used_bytes All that is stored on that disk.
std::string describe_disk_use(const std::filesystem::path& dir,
                              uint64_t used_bytes);

} // namespace coppice
