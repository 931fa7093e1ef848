// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"

#include <filesystem>
#include <string>
#include <string_view>

// Inputs of the form TASK:PATH, which consist of stored outputs.

namespace coppice {

/// Returns whether *path* has the form TASK:PATH, and names no local file.
bool names_task_outputs(const std::string& path,
                        const std::filesystem::path& base);

/// Gives each input of the form TASK:PATH a tree with the files that
/// `coppice get TASK PATH` would fetch. Prints errors.
cli_result<> store_task_outputs(context& ctx, proto::TaskSpec& x,
                                const std::filesystem::path& base,
                                std::string_view product);

} // namespace coppice
