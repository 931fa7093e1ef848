// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/flow/run_places.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <vector>

namespace coppice {

/// The runs that other shards have of a product that was moved. They hold
/// places, or wait for them, like those of this shard. A run may take a place
/// only on an answer to a query that was sent after the run asked for it.
class foreign_runs {
public:
  /// A request for the runs of a product.
  struct query {
    uint32_t product = 0;
    proto::Request request;
  };

  // -- modifiers --------------------------------------------------------------

  /// Makes the next query about the product of *run* count for that run.
  void ask_for(const task_id& run);

  /// Asks about the product of *run* again if other shards had runs of it, or
  /// the last query has failed.
  void poll(const task_id& run);

  /// Forgets that *run* has asked.
  void withdraw(const task_id& run);

  /// Returns the queries to send. Each must be passed to `answered`.
  std::vector<query> take_queries(const table_view& view);

  /// The effect of an answer on the runs of this shard.
  struct update {
    /// Runs that have asked for this answer.
    std::set<task_id> informed;
    /// Limits under which a place may have become free.
    std::vector<run_places::limit> limits;
  };

  /// Replaces the foreign runs of a product in *places*, unless the reply is an
  /// error.
  update answered(const table_view& view, uint32_t product,
                  const proto::Reply& reply, run_places& places);

  // -- properties -------------------------------------------------------------

  /// Returns whether `take_queries` would return any.
  bool has_query() const;

  /// Returns whether *run* waits for an answer.
  bool is_asking(const task_id& run) const;

  /// Returns whether other shards have runs of a product.
  bool has_any(uint32_t product) const;

  /// Returns whether *run* is in another shard, and nobody has cancelled it.
  bool is_uncancelled(const task_id& run) const;

private:
  struct product_state {
    std::map<task_id, proto::LimitedRun> runs;
    /// Runs of this shard that wait for the next query.
    std::set<task_id> waiting;
    /// Runs of this shard that wait for the answer to the open query.
    std::set<task_id> asked;
    /// A binding of the product to this shard if a query is due; otherwise 0.
    uint32_t due_binding = 0;
    bool is_open = false;
  };

  std::map<uint32_t, product_state> products_;
};

/// Returns whether other shards may have runs of the product of *run*.
bool has_moved(const table_view& view, const task_id& run);

} // namespace coppice
