// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "tests/process/support/real_cluster.hpp"

#include <vector>

namespace coppice::bench {

/// Starts three managers, and kills their leader again and again.
/// @returns For each kill, the milliseconds until the next submit succeeded.
std::vector<double> time_failovers(test::real_cluster& cluster, int kills);

} // namespace coppice::bench
