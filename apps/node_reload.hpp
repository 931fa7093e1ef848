// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"

namespace coppice {

/// Regenerates the running node that has this configuration, and waits for it.
/// @returns The exit code of `coppice regenerate`.
int reload_node(const node_config& x);

} // namespace coppice
