// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/cluster.hpp"

#include <string>
#include <vector>

namespace coppice::sim {

/// Injects a random subset of the faults for *time*, often several at once, and
/// returns when all have ended. Each fault notifies the channel `&target`.
void inject_faults(cluster& target, duration time);

/// Returns what `inject_faults` can `cover`.
std::vector<std::string> fault_names();

} // namespace coppice::sim
