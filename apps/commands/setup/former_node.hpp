// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "apps/commands/setup/node_site.hpp"

namespace coppice {

/// Checks that a single node at the site can make way for a node that joins a
/// cluster: it is stopped, or is a service without unfinished tasks.
result<> check_former_node(const node_site& site, const node_config& next);

/// Returns the `worker.user` for the site's config file. The package's service
/// gets the package's account for commands, unless it has a node already that
/// this would disturb.
/// @param keeps_data Whether the new node continues the single node's work.
std::string choose_worker_user(const node_site& site, bool keeps_data);

/// Stops that node, and renames its folders. Prints their new names.
result<> set_former_node_aside(context& ctx, const node_site& site,
                               const node_config& next);

} // namespace coppice
