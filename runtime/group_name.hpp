// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/text/strings.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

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

/// The inverse of `shard_group`.
inline std::optional<uint32_t> shard_of_group(std::string_view name) {
  constexpr std::string_view prefix = "shard-";
  if (!name.starts_with(prefix))
    return std::nullopt;
  return parse_number<uint32_t>(name.substr(prefix.size()));
}

} // namespace coppice
