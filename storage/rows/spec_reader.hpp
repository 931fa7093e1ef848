// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/cluster.pb.h"
#include "proto/command.pb.h"
#include "runtime/spec/split_spec.hpp"
#include "runtime/task/attempt_key.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <cstddef>
#include <map>
#include <optional>

namespace coppice {

/// Reads the specs of tasks. Caches those of some distributed jobs, so that a
/// long list of items is not parsed again for each piece.
class spec_reader {
public:
  /// Returns the spec of a task as its attempts get it; `nullopt` if it is
  /// missing or damaged.
  std::optional<proto::TaskSpec> read(const table_view& view,
                                      const task_id& id);

  /// Does the same, and uses the memory of *out* again.
  bool read(const table_view& view, const task_id& id, proto::TaskSpec& out);

  /// Adds to a lease which piece of a distributed job it is for, if any.
  void describe_piece(const table_view& view, const task_id& id,
                      proto::TaskLease& out);

private:
  struct found_piece {
    /// Null if the task is not a piece.
    const split_spec* job = nullptr;
    uint32_t number = 0;
  };

  found_piece find_piece(const table_view& view, const task_id& id);

  /// Distributed jobs by their first pieces, and the revisions of their specs.
  std::map<std::pair<task_id, uint32_t>, split_spec> jobs_;

  /// Total size of their specs.
  size_t bytes_ = 0;
};

/// Returns only the kind, timeouts and retry policy from the spec of a task, or
/// of the distributed job that it is a piece of: see `peek_rules`.
proto::TaskSpec read_rules(const table_view& view, const task_id& id,
                           const proto::TaskRow& row);

/// Fills in the assignment for a lease that was granted.
/// @param spec That of the task. It gets the memory limits of this attempt.
void describe_assignment(const table_view& view, const attempt_key& key,
                         const proto::LeaseOutcome::Item& lease,
                         proto::TaskSpec& spec, proto::Assignment& out);

} // namespace coppice
