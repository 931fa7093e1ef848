// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <sys/types.h>

#include <filesystem>
#include <string_view>

// The control group (version 2) that a service manager has given to the node.
// No other one is ever changed.

namespace coppice {

/// Has the pid of the keeper that has claimed a group, also after its exec.
inline constexpr const char* claim_variable = "COPPICE_GROUP_CLAIMED_BY";

/// Returns the folder of the group that a process is in; empty if it is gone.
std::filesystem::path control_group_of(pid_t pid);

/// Returns whether the processes in a group may manage it: systemd has marked
/// it so, or it is the topmost one that belongs to this user.
bool is_delegated(const std::filesystem::path& group);

/// If the caller's group is delegated: moves the caller into a group below it,
/// which allows groups with memory limits beside that one.
/// @returns Why a delegated group cannot be used.
/// @pre The caller has no children yet.
result<> claim_control_group();

/// Returns the group that the caller's parent has claimed; empty if none.
std::filesystem::path claimed_control_group();

/// Returns false, with `errno` set, if the kernel refuses.
bool write_control_file(const std::filesystem::path& file,
                        std::string_view text);

} // namespace coppice
