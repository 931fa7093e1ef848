// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <functional>

namespace coppice {

/// Runs *inner* in a process that has no children but its own.
///
/// That is the calling process, unless it already has children (`sidecar & exec
/// coppice node`) or inherits those of others (process 1 of a container). In
/// that case *inner* runs in a fork. The calling process then reaps, and
/// forwards signals to the fork and messages to the service manager. If it
/// dies, so does the fork.
/// @returns The result of *inner*, or 128 + the signal that ended the fork.
/// @pre The process has one thread.
int run_below_init(const std::function<int()>& inner);

} // namespace coppice
