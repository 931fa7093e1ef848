// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/simulation/cluster.hpp"

namespace coppice::sim {

/// Drains a worker while it runs one command and prepares another, restarts the
/// worker, and releases it. The running command saves only before the drain, so
/// nothing may stop it.
/// @pre The cluster is healthy and idle.
void check_waiting_drain(cluster& target, user_record& user);

} // namespace coppice::sim
