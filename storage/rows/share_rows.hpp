// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/share/holdings.hpp"
#include "runtime/share/product_limits.hpp"
#include "runtime/share/usage.hpp"
#include "storage/tables/table_view.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

// The rows with the limits, current allocation and past usage of products.

namespace coppice {

/// Leases that began, minus those that ended, by product and class.
using lease_changes = std::map<std::pair<uint32_t, uint32_t>, int32_t>;

/// Returns the resources that one task of a class books.
resources size_of_class(const table_view& view, uint32_t task_class);

/// Does the same for all ranks of a gang together.
resources charge_of_class(const table_view& view, uint32_t task_class);

/// Returns the limits for each product's tasks, after subtracting what its
/// services book.
/// @pre *view* is of the cluster group.
limits_by_product get_product_limits(const table_view& view);

/// Returns the resources that the leased tasks of *product* hold.
proto::LeasedRow get_leased(const table_view& view, uint32_t product);

/// Updates the resources that each product's leased tasks hold.
void change_leased(table_view& view, const lease_changes& xs, int64_t state_ms);

/// Fills the empty table `leased` from the leases.
void index_leased(table_view& view);

/// Returns when a leased task got its lease, Unix time in milliseconds.
inline int64_t lease_date_of(const proto::TaskRow& row) {
  return row.leased_ms() + row.changed_shift_ms();
}

/// Returns the milliseconds from a task's lease until *date_ms*. Uses dates and
/// not state time, because commands keep running while there is no leader.
inline uint64_t held_until(const proto::TaskRow& row, int64_t date_ms) {
  return static_cast<uint64_t>(
    std::max<int64_t>(date_ms - lease_date_of(row), 0));
}

/// Returns what the attempt of a leased task has booked until *date_ms*.
attempt_usage usage_so_far(const table_view& view, uint32_t product,
                           const proto::TaskRow& row, int64_t date_ms);

void store_usage(table_view& view, const usage_rows& more);

/// Sums up the stored days, and the attempts that run at *date_ms*.
proto::UsageReply sum_usage(const table_view& view,
                            const proto::UsageRequest& what, int64_t date_ms);

} // namespace coppice
