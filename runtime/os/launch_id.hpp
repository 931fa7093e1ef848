// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>

namespace coppice {

/// Environment variable with the id of a command's start request. It identifies
/// stray processes that left the command's session.
inline constexpr const char* launch_id_variable = "COPPICE_LAUNCH_ID";

/// Returns a variable of the environment that *pid* was started with; empty if
/// it has none or cannot be read.
std::string variable_of(pid_t pid, const std::string& name);

/// Returns the launch id in the environment of *pid*, if there is one.
std::optional<uint64_t> launch_id_of(pid_t pid);

/// Returns whether two processes belong to different users, neither of them
/// root. A matching launch id then proves nothing, since any user can set it.
bool have_different_users(pid_t x, pid_t y);

} // namespace coppice
