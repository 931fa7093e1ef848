// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <filesystem>
#include <set>
#include <string>

namespace coppice {

/// Tells the processes of a command the folder of their attempt.
inline constexpr auto attempt_folder_variable = "COPPICE_ATTEMPT_FOLDER";

/// Kills what is left of attempts that nobody has adopted. If keeper and
/// launcher die together, only the main process of a command dies with them;
/// the others would run beside the next attempt, or stay paused. May block.
/// @param attempts The folder in which theirs were.
/// @param names The names of their folders.
void kill_strays(const std::filesystem::path& attempts,
                 const std::set<std::string>& names);

} // namespace coppice
