// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"
#include "runtime/os/command_rights.hpp"

namespace coppice {

/// Reads `worker.secrets`, and checks that `worker.user` can run tasks but
/// cannot access the node's data, credential or secrets. Writes nothing.
/// @returns On failure, a one-line error that says how to fix the problem.
result<command_rights> load_rights(const node_config& x);

} // namespace coppice
