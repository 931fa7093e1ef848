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

proto::Request start_of(const std::string& flow);

/// Runs chains of `chain_steps`, one after the other.
/// @returns The seconds that each took.
std::vector<double> time_chains(client& c, int chains);

} // namespace coppice::bench
