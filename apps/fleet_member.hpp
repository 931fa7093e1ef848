// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// What `coppice node --join` does before and after its keeper runs.

#include "config/node/options.hpp"

#include <string>
#include <vector>

namespace coppice {

/// Creates the folder of a fleet's node and fetches its credential, unless both
/// exist. Waits up to two minutes for a manager.
result<> enter_fleet(const node_config& x);

/// Returns the arguments that restart this node with the same identity after a
/// regeneration, even if its original invitation file was deleted.
std::vector<std::string> lasting_arguments(const node_arguments& given,
                                           const node_config& x);

/// Removes the folder of a stopped fleet node, unless it holds the only copy of
/// some task outputs.
void leave_fleet(const node_config& x);

} // namespace coppice
