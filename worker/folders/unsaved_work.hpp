// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

// Checks for work that exists only on a worker's disk. All functions block on
// that disk.

#include "config/node/node_config.hpp"

namespace coppice {

/// Returns whether a successful command has outputs that are not in the file
/// store yet.
bool has_unstored_outputs(const node_config& x);

/// Returns whether the end of an attempt is saved on disk, but not yet reported
/// to a manager.
bool has_unreported_ends(const node_config& x);

/// Names the work on the disk that only the node's cluster can use, such as
/// "unreported results"; empty if there is none.
std::string describe_unsaved_work(const node_config& x);

} // namespace coppice
