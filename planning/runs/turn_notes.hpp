// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/runs/run_proposals.hpp"
#include "runtime/flow/run_graph.hpp"

// What the turn of a job keeps of the job's earlier work. The first step needs
// the run, and the second needs the job's files.

namespace coppice {

/// Gives the turn its `TurnNotes` if the job uses `each`, `piece_name` or
/// `reuse`, or if another job follows it with `each`.
void add_notes(const run_proposals& of, const run_graph& graph,
               const job_decision& decided, job_turn& x);

/// Decides whether the job continues, starts from scratch, or is reused.
/// @pre `gather_turn` has succeeded if the turn `awaits_outputs`. That flag is
///      then cleared.
void complete_turn(const table_view& view, job_turn& x);

} // namespace coppice
