// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/node/node_code.hpp"
#include "apps/keeper/succession.hpp"

#include <string>
#include <vector>

namespace coppice {

/// Runs `coppice node`: checks everything that can be checked without side
/// effects, then becomes the keeper of the node.
/// @returns The exit code of the process.
int run_node_command(program_call call, node_code code);

/// Runs `coppice launcher`, see `launcher_word`.
/// @returns The exit code of the process.
int run_launcher_command(const std::vector<std::string>& args);

} // namespace coppice
