// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// What `coppice node --join` does before and after its keeper runs.

#include "config/node/options.hpp"

#include <string>
#include <vector>

namespace coppice {

/// Creates the folder of a fleet's node and fetches its credential, unless it
/// has them. Waits two minutes for a manager.
result<> enter_fleet(const node_config& x);

/// Returns the arguments with which this node is itself again after a
/// regeneration, even if the file that it joined with is gone.
std::vector<std::string> lasting_arguments(const node_arguments& given,
                                           const node_config& x);

/// Removes the folder of a fleet's node that has stopped, unless it has outputs
/// that nobody else has.
void leave_fleet(const node_config& x);

} // namespace coppice
