// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "proto/cluster.pb.h"
#include "proto/command.pb.h"
#include "runtime/spec/spec_pattern.hpp"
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

  /// Fills in the assignment for a lease that was granted.
  /// @returns The options of the attempt, valid until the next call; the key,
  ///          text and data may be those of another task. Null if the spec is
  ///          missing or damaged.
  const proto::TaskSpec*
  describe_assignment(const table_view& view, const attempt_key& key,
                      const proto::LeaseOutcome::Item& lease,
                      proto::Assignment& out);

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

  /// The spec that was parsed last for an assignment, and its pattern.
  proto::TaskSpec assigned_;
  spec_pattern assigned_pattern_;
};

/// Returns only the kind, timeouts and retry policy from the spec of a task, or
/// of the distributed job that it is a piece of: see `peek_rules`.
proto::TaskSpec read_rules(const table_view& view, const task_id& id,
                           const proto::TaskRow& row);

} // namespace coppice
