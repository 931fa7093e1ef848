// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/files.pb.h"
#include "storage/state_machine/commands.hpp"

#include <optional>

// Applies a `WorkTurn` to a job or piece, and keeps the index of successes. The
// index has only tasks that have succeeded, and whose outputs are stored.

namespace coppice::state_machine {

/// What a task gets from the one that it reuses.
struct earlier_success {
  task_id id;
  proto::StoredTree outputs;
  proto::WorkOrigin origin;
  proto::Attempt last;
};

/// Returns the success that *turn* reuses; `nullopt` if it names none, or one
/// that the index of *product* does not have under its key.
std::optional<earlier_success> read_success(context ctx, uint32_t product,
                                            const proto::WorkTurn& turn);

/// Records the turn of a task that has no state.
/// @pre Its progress has been dropped if it starts from scratch.
/// @returns Whether it may be reused: a user's change of a piece is in no key.
bool begin_work(context ctx, const task_id& id, proto::TaskRow& row,
                const proto::WorkTurn& turn);

/// Makes a task without a state succeed with the outputs and result of another.
void reuse_success(context ctx, const task_id& id, proto::TaskRow& row,
                   const earlier_success& x);

/// Indexes a task that has just succeeded, if its key describes its result.
void index_success(context ctx, const task_id& id, const proto::TaskRow& row,
                   const proto::Attempt& last);

/// Call this before a task leaves the state SUCCEEDED. Its next attempt starts
/// from scratch.
void forget_success(context ctx, const task_id& id, proto::TaskRow& row);

/// Records that the key of a task, or the keys of its pieces, may no longer
/// describe the results. The caller stores the row of a distributed job.
void distrust_key(context ctx, const task_id& id, proto::TaskRow& row);

} // namespace coppice::state_machine
