// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"

#include <sys/types.h>

#include <filesystem>
#include <string_view>

// The control group (cgroup v2) that a service manager has delegated to the
// node. Coppice never changes a control group outside of it.

namespace coppice {

/// Environment variable with the pid of the keeper that claimed the control
/// group. The variable survives the keeper's exec.
inline constexpr const char* claim_variable = "COPPICE_GROUP_CLAIMED_BY";

/// Returns the folder of a process's control group; empty if the process is
/// gone.
std::filesystem::path control_group_of(pid_t pid);

/// Returns whether the processes in a control group may manage it: systemd has
/// marked it as delegated, or it is the topmost group that this user owns.
bool is_delegated(const std::filesystem::path& group);

/// If the caller's control group is delegated, moves the caller into a
/// subgroup, so that sibling groups with memory limits can be created.
/// @returns Why a delegated group cannot be used.
/// @pre The caller has no children yet.
result<> claim_control_group();

/// Returns the group that the caller's parent has claimed; empty if none.
std::filesystem::path claimed_control_group();

/// Writes *text* to a cgroup file. Returns false, with `errno` set, on failure.
bool write_control_file(const std::filesystem::path& file,
                        std::string_view text);

} // namespace coppice
