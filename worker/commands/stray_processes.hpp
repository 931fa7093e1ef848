// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <filesystem>
#include <set>
#include <string>

namespace coppice {

/// Environment variable with the folder of a command's attempt. It also
/// identifies the processes of that attempt.
inline constexpr auto attempt_folder_variable = "COPPICE_ATTEMPT_FOLDER";

/// Kills the remaining processes of attempts that were not adopted. If the
/// keeper and the launcher die together, only the main process of a command
/// dies with them; the others would run next to the next attempt, or stay
/// paused. May block.
/// @param attempts The folder that contained the folders of those attempts.
/// @param names The names of those folders.
void kill_stray_processes(const std::filesystem::path& attempts,
                          const std::set<std::string>& names);

} // namespace coppice
