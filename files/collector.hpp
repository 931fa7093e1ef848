// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "files/file_access.hpp"

// Removes from the store what no row names. It keeps nothing between rounds,
// and a former leader may go on with one: the state machine decides.

namespace coppice {

/// Marks the trees that the rows of all groups name, and reports the others.
/// The store erases those that were unused `files.grace` before, too.
/// @returns An error, and erases nothing, if a group cannot be read.
result<> collect_files(const file_access& how);

} // namespace coppice
