// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "runtime/os/unique_fd.hpp"

#include <chrono>
#include <filesystem>

namespace coppice {

/// The process name of a keeper.
inline constexpr const char* keeper_name = "coppice-keeper";

/// Takes the lock of a data folder for the calling keeper.
///
/// The lock belongs to the open file, so the launcher and the node, which
/// inherit the descriptor, hold it as well. If a keeper is killed, the lock is
/// released only when they are gone, and every command with them.
/// @param dir The data folder.
/// @param patience How long to wait while only the remains of a dead keeper
///                 hold the lock.
/// @returns The descriptor that holds the lock; `conflict` if another keeper is
///          alive, or after *patience*; `system_failure`.
result<unique_fd> lock_data_folder(const std::filesystem::path& dir,
                                   std::chrono::milliseconds patience);

/// Returns whether a keeper runs on *dir*, after a wait for processes that were
/// just killed. Changes nothing.
bool is_data_folder_in_use(const std::filesystem::path& dir);

/// Returns whether *dir* is still the folder that *lock* locks.
bool is_locked_by(const std::filesystem::path& dir, int lock);

} // namespace coppice
