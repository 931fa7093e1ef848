// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "storage/state_machine/commands.hpp"

#include <optional>

// Jobs with `JobRow.has_turns`: the leader decides on each of their pieces, and
// on their end. These rules hold even if its commands arrive twice or late.

namespace coppice::state_machine {

/// Gives a job of a run the ids of new pieces or jobs: those that *turn* names
/// if they are reserved and free, or else the next ones.
void assign_part_ids(context ctx, decided_job& job, const proto::JobTurn& turn);

/// Notifies the leader that a piece has ended, is kept, or needs another turn.
/// Does nothing unless its job has turns.
void report_piece(context ctx, const task_id& id, const proto::TaskRow& row);

/// Explains why a user cannot get another turn for a piece that has ended.
std::optional<error> why_no_turn(const task_id& id, const proto::TaskRow& row,
                                 const proto::TaskRow& job);

/// Records that a user wants another turn for a piece that has ended.
void request_turn(context ctx, const task_id& id, proto::TaskRow& row);

} // namespace coppice::state_machine
