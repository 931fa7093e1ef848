// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/cluster.hpp"

namespace coppice::sim {

// Checks that stops keep saved work, and that replaced attempts cannot spoil
// it.

/// Checks where the attempts of *task* have resumed after planned stops.
/// Ignores the stops before `ledger::calm_since`.
void check_planned_stops(const ledger& book, const user_record& user,
                         const proto::Task& task);

/// Runs a command for each way to save, and drains or shuts down their worker,
/// or regenerates them. Checks where they resume, and fetches their files.
/// @pre The cluster is healthy and idle.
void check_saving_commands(cluster& target, user_record& user);

/// Sends files in the name of attempts that have been replaced, as a worker
/// does that returns from a partition.
void send_late_files(cluster& target);

} // namespace coppice::sim
