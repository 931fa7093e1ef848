// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/group/manager.hpp"
#include "config/node/node_config.hpp"

#include <cstdint>
#include <optional>

namespace coppice {

/// The options and the opened groups that MANAGER is started with.
struct manager_start {
  /// Returns why a group could not be opened, if one could not.
  std::optional<error> damage() const;

  manager_options options;
  opened_groups groups;
};

/// Checks and opens the groups in the data folder, after setting the old ones
/// aside if a regeneration has ordered that.
/// @param checks_all See `storage_options`.
/// @returns `corrupt_store` or `conflict` if this program can never use them.
result<manager_start> prepare_manager(const node_config& config,
                                      uint64_t incarnation, bool checks_all);

} // namespace coppice
