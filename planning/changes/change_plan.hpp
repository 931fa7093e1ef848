// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// What the leader of a shard proposes and answers when a user changes a task.

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "storage/tables/table_view.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace coppice {

/// The settings and the time that planning a change depends on.
struct change_context {
  /// The option `task.max_payload`, in bytes.
  size_t max_payload = 0;
  /// Unix time in milliseconds.
  int64_t date_ms = 0;
  /// See `ProductLimits`.
  int64_t max_timeout_ms = 0;
};

struct change_plan {
  /// The command to propose; empty if there is nothing to do.
  proto::Command command;
  proto::ChangeReply reply;
};

/// Checks a change, and makes the new specs of the task and of its parts.
result<change_plan> plan_change(const table_view& view, proto::ChangeRequest x,
                                const change_context& terms);

/// The input files before and after a change, and the checkpoints that the new
/// inputs must be compatible with.
struct input_change {
  proto::TaskFiles before;
  proto::TaskFiles after;
  /// The checkpoint of the task, or those of a limited number of its pieces.
  std::vector<proto::CheckpointHead> checkpoints;
};

result<input_change> find_input_change(const table_view& view,
                                       const proto::ChangeRequest& x);

} // namespace coppice
