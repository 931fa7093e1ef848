// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// What would be lost with the disk of a worker. Blocks on that disk.

#include "config/node/node_config.hpp"

namespace coppice {

/// Returns whether a command has succeeded, and the store lacks its outputs.
bool has_unstored_outputs(const node_config& x);

/// Returns whether an attempt has ended while no manager could be told.
bool has_unreported_ends(const node_config& x);

} // namespace coppice
