// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/cluster.hpp"

namespace coppice::sim {

// Each due time and each event of a user's trigger starts exactly one run,
// unless the trigger's history excludes it.

/// Checks that no run is excluded or a duplicate.
void check_runs(cluster& target, user_record& user);

/// Does the same until all events, and the due times up to *end*, have the runs
/// that they must have.
void await_runs(cluster& target, user_record& user, duration end);

} // namespace coppice::sim
