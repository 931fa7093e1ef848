// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"
#include "runtime/os/command_rights.hpp"

namespace coppice {

/// Reads `worker.secrets`, and checks that `worker.user` can work, but cannot
/// get at the node's data, credential or secrets. Writes nothing.
/// @returns One line that says what to do.
result<command_rights> load_rights(const node_config& x);

} // namespace coppice
