// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <string>
#include <vector>

namespace coppice {

/// Runs `coppice check`, which looks for damage in a data folder or a backup.
/// @returns The exit code of the program.
int run_check_command(const std::vector<std::string>& args);

} // namespace coppice
