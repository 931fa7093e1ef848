// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/file_requests.hpp"
#include "runtime/share/product_limits.hpp"
#include "storage/query/history_walk.hpp"

#include <chrono>
#include <cstdint>
#include <map>

// Decides when the space of old results is needed.

namespace coppice {

/// The state of the store of files, as the leader of a shard sees it.
struct store_usage_info {
  /// With the usage of each product.
  proto::FilesHead head;
  file_policy policy;
};

/// Returns how much of *kept* must go so that the store and each product's cap
/// are half empty, and a waiting upload fits. The largest products give first.
/// @param view The tables of a shard.
/// @param kept The tasks of that shard that stay only for their results.
/// @param now_ms State time.
std::map<uint32_t, removal_quota>
space_to_free(const table_view& view, const store_usage_info& store,
              const std::map<uint32_t, task_space>& kept,
              const limits_by_product& limits, int64_t now_ms);

/// Returns *known* plus *freed*, without the items that the store has erased.
/// Until then, `space_to_free` subtracts them from the store's usage.
/// @param grace The option `files.grace`.
proto::FreedFiles add_freed(proto::FreedFiles known,
                            const std::map<uint32_t, uint64_t>& freed,
                            std::chrono::milliseconds grace, int64_t now_ms);

} // namespace coppice
