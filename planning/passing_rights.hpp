// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Reads from the tables what may let a task pass a reservation.

#pragma once

#include "runtime/dispatch/reservation_plan.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/tables/table_view.hpp"

#include <string>

namespace coppice {

/// Returns traits with only the time limit and the stop timeout. The defaults
/// of kinds do not count: they say nothing about how long a task takes.
task_traits time_limits_in(const proto::Timeouts& x);

/// Returns the traits of a task, except for `can_fill_gaps`.
task_traits read_traits(const table_view& view, const task_id& id,
                        const proto::TaskRow& row);

/// Returns whether a task is preemptible, and would stop at once.
bool can_fill_gaps(const table_view& view, const task_id& id,
                   const proto::TaskRow& row, const proto::TaskSpec& spec);

/// Returns the name of the Python pool that *x* is a process of; empty if none.
std::string python_pool_in(const proto::TaskSpec& x);

} // namespace coppice
