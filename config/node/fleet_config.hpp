// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"
#include "runtime/error.hpp"

#include <filesystem>
#include <string_view>

namespace coppice {

/// Makes *x* the configuration of a worker in a fleet. Draws a name unless it
/// has one.
/// @param text The contents of `node.join`.
result<> apply_fleet(node_config& x, std::string_view text);

/// Returns the folder with all files of such a worker.
inline std::filesystem::path home_of(const node_config& x) {
  return x.data.dir.parent_path();
}

} // namespace coppice
