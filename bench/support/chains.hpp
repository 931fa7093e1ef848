// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/client/client.hpp"

#include <string>
#include <vector>

namespace coppice::bench {

inline constexpr int chain_steps = 400;

/// Returns a flow of `noop` jobs, each of which waits for the one before.
proto::Flow make_flow(const std::string& name, int jobs);

/// Returns a request that starts a run of *flow*.
proto::Request start_of(const std::string& flow);

/// Runs a flow of `chain_steps` sequential jobs *chains* times, one run after
/// the other.
/// @returns The duration of each run in seconds.
std::vector<double> time_chains(client& c, int chains);

} // namespace coppice::bench
