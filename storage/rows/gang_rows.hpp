// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/rows/task_tables.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// Returns the ids of the first *nodes* ranks of a gang, as far as they have
/// rows. The first is *id*.
std::vector<task_id> ranks_of(const task_id& id, const proto::TaskRow& row,
                              uint32_t nodes);

/// Returns whether the task itself holds a lease. A gang stays leased after its
/// rank 0 has ended, until the other ranks have.
inline bool holds_lease(const proto::TaskRow& x) {
  return x.state() == proto::LEASED && !x.has_job() && !x.gang().has_own_end();
}

/// Returns the node of an attempt; for a gang, that of the rank that decided.
inline const std::string& deciding_node(const proto::Attempt& x) {
  return std::cmp_less(x.deciding_rank(), x.nodes_size())
           ? x.nodes(static_cast<int>(x.deciding_rank()))
           : x.node();
}

/// Refuses a request about a rank that only its whole gang can take.
std::optional<error> why_not_for_rank(const task_id& id,
                                      const proto::TaskRow& row);

} // namespace coppice
