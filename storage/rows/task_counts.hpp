// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>

// Counts work without reading each task: the list of running tasks is short,
// waiting tasks are counted up to a limit, and the table `ended` counts ended
// ones by the hour.

namespace coppice {

/// Ended tasks of one product and class.
struct ended_work {
  uint64_t succeeded = 0;
  /// Includes tasks that timed out.
  uint64_t failed = 0;
  uint64_t cancelled = 0;

  /// Counts a task that ended as *x*; other states are ignored.
  void add(proto::TaskState x);

  ended_work& operator+=(const ended_work& x);
};

/// Ended tasks by product and class.
using ended_works = std::map<std::pair<uint32_t, uint32_t>, ended_work>;

/// Adds *more* to the hour of *date_ms*. Counts older than a day are erased,
/// and from `causes_format` on added to the total of their product.
void count_ended(table_view& view, int64_t date_ms, const ended_works& more);

/// Adds to the time that the attempts of a shard have lost.
void count_lost(table_view& view, std::string_view cause, uint64_t ms);

/// Counts the work of a shard.
/// @param now_ms Unix time in milliseconds.
/// @param stuck See `CountsRequest`.
proto::CountsReply count_work(const table_view& view, int64_t now_ms,
                              const std::set<std::string>& stuck = {});

/// Adds the totals of each product, and how long its tasks have waited.
/// @param state_ms The state time of the shard.
void count_products(const table_view& view, int64_t state_ms,
                    proto::CountsReply& out);

/// Returns the classes of the ended tasks that `count_work` counts.
std::set<uint32_t> get_counted_classes(const table_view& view, int64_t now_ms);

/// Adds up the counts of shards, without their *parent_slots*.
proto::CountsReply merge_counts(std::vector<proto::CountsReply> shards);

} // namespace coppice
