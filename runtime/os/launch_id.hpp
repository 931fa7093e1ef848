// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>

namespace coppice {

/// Environment variable with the id of a command's start request. It identifies
/// stray processes that left the command's session.
inline constexpr const char* launch_id_variable = "COPPICE_LAUNCH_ID";

/// Returns the id in the environment that *pid* was started with; absent if it
/// has none or cannot be read.
std::optional<uint64_t> launch_id_of(pid_t pid);

} // namespace coppice
