// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <cstdint>
#include <string>
#include <vector>

// How the products and their tasks are spread over the shards.

namespace coppice {

/// Fills in the products of each shard. All tasks of a product count for the
/// shard that gets its new ones.
void add_shard_loads(const proto::ProductsReply& products,
                     const proto::CountsReply& counts, proto::ShardsReply& out);

/// A suggestion for `coppice product bind`.
struct product_move {
  std::string product;
  uint32_t shard = 0;

  bool operator==(const product_move&) const = default;
};

/// Returns up to five moves, each of which lowers the load of the busiest shard
/// noticeably. The load is the number of running, waiting and ended tasks.
std::vector<product_move> suggest_moves(const proto::ShardsReply& x);

} // namespace coppice
