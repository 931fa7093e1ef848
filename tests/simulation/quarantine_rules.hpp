// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/cluster.hpp"

namespace coppice::sim {

/// Submits tasks, pieces or gangs that fail on every node, and checks that they
/// quarantine none.
/// @pre All other work has ended.
void check_typo_quarantines_nobody(cluster& target, user_record& user);

} // namespace coppice::sim
