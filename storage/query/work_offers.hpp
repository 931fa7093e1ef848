// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/cluster.pb.h"
#include "runtime/share/product_limits.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

// Queries for work offers, with which a node proposes to resume the commands or
// folders that it still has from earlier attempts.

namespace coppice {

/// Returns the leases to propose for the offers in a hello: those whose labels
/// and caps allow it. The state machine decides whether the work is usable.
/// @param is_drained The node must not start anything.
proto::LeaseCommand
leases_for_offers(const table_view& view, const proto::Hello& x,
                  const limits_by_product& limits, bool is_drained);

/// Returns the leases that block offers in a hello: the task is leased to the
/// offering worker, but the worker never received the lease.
std::vector<attempt_key> undelivered_for_offers(const table_view& view,
                                                const proto::Hello& x);

/// Returns a command that wakes the tasks that wait for any of *nodes* to
/// return with their unsaved work. A gang waits until all its nodes are
/// connected, unless one of *nodes* is not, and so is written off.
/// @param until_ms State time by which all such waits end.
proto::WakeCommand
end_waits_for(const table_view& view, const std::set<std::string>& nodes,
              int64_t until_ms,
              const std::function<bool(const std::string&)>& is_connected);

/// Explains to users that a task waits for a node; empty if it does not.
std::string explain_node_wait(const table_view& view, const proto::Task& x);

} // namespace coppice
