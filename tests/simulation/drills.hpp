// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/cluster.hpp"

#include <string>
#include <vector>

namespace coppice::sim {

// In a drill, one thing happens to one command in a healthy cluster, so its
// outcome is known exactly. Gangs and other tasks have the same drills.

/// Returns the options that the drill of this seed needs.
settings settings_for_drill();

/// @pre The cluster is healthy and idle.
void run_drill(cluster& target, user_record& user);

/// Returns what `run_drill` can `cover`.
std::vector<std::string> drill_names();

} // namespace coppice::sim
