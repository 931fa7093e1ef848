// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The config files that `coppice node`, `init` and `join` write.

#pragma once

#include "config/node/node_config.hpp"
#include "config/node/settings.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace coppice {

/// What differs between the generated config files.
struct node_outline {
  std::string id;
  std::filesystem::path data;
  /// How others reach the node; no host for a node that only its own machine
  /// can reach.
  host_port address{};
  std::string cluster = node_config{}.cluster.name;
  bool is_manager = true;
  /// `worker.user`; empty for none.
  std::string user{};
};

/// Returns the file, with comments.
std::string config_text(const node_outline& x);

/// Returns the settings that *edited* needs before it can replace the file of
/// *wanted*, as `key = value`.
std::vector<std::string> missing_settings(const node_config& edited,
                                          const node_outline& wanted);

} // namespace coppice
