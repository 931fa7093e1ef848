// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"

// Garbage collection for the file store. It keeps no state between rounds, and
// it is safe for a former leader to finish a round, because the state machine
// decides what is erased.

namespace coppice {

/// Runs one round of mark and sweep: finds the trees that any group refers to,
/// and reports the other objects as unused. The store erases objects that have
/// been unused for `files.grace`.
/// @returns An error, and erases nothing, if a group cannot be read.
result<> collect_files(const file_access& how);

} // namespace coppice
