// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"
#include "runtime/error.hpp"

#include <filesystem>
#include <string_view>

namespace coppice {

/// Turns *x* into the configuration of a worker in a fleet. Generates a random
/// node name unless one is set.
/// @param text The invitation: the contents of the file `node.join`.
result<> apply_fleet(node_config& x, std::string_view text);

/// Returns the folder that holds all files of a fleet's worker.
inline std::filesystem::path home_of(const node_config& x) {
  return x.data.dir.parent_path();
}

} // namespace coppice
