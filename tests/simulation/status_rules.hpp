// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/cluster.hpp"

namespace coppice::sim {

/// Waits until `coppice status --check` would pass, which it must by
/// *deadline*.
void await_all_well(cluster& target, duration deadline);

/// Loses a manager with its disk as soon as the check passes. Every group must
/// go on without it.
/// @returns That manager, which is not running.
machine& lose_manager_when_well(cluster& target, duration deadline);

/// Returns whether `coppice status` says that a task of *user* keeps continuing
/// from its restart files.
bool is_noted_as_continuing(cluster& target, const user_record& user);

} // namespace coppice::sim
