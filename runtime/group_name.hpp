// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>
#include <string>

// The replicated groups of a cluster. Each has its own log and leader. Their
// names appear in messages, as folder names, and in what users see.

namespace coppice {

/// The group that keeps the managers, the shards and the products.
inline constexpr const char* cluster_group = "cluster";

/// The group that keeps the files of tasks; it is created at their first use.
inline constexpr const char* files_group = "files";

/// Returns the name of the group for shard *number*.
inline std::string shard_group(uint32_t number) {
  return "shard-" + std::to_string(number);
}

} // namespace coppice
