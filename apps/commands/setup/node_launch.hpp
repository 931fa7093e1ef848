// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// How `init` and `join` start the node that they have set up.

#pragma once

#include "apps/cli/command.hpp"
#include "apps/commands/setup/node_site.hpp"

#include <string>
#include <vector>

namespace coppice {

/// Declares `--address`.
void declare_address(boost::program_options::options_description& x);

/// Returns the address from `--address`, or else from the site's config file.
/// Its host is empty if neither has one.
result<host_port> given_address(const arguments& args, const node_site& site);

/// Has the cluster record the manager *x* with its address. Safe to repeat.
exit_code add_own_manager(context& ctx, const node_config& x);

/// Starts the service, or makes a running node use its new config file.
/// Otherwise prints the command that starts the node. Waits until a manager is
/// ready, and signs its user in.
/// @param admin From `grant_own_user`; unused for a worker.
exit_code launch_node(context& ctx, const node_site& site, const node_config& x,
                      const client_options& admin);

/// Prints *why*, and returns the exit code for a problem on this machine.
exit_code report_setup_error(context& ctx, const error& why);

} // namespace coppice
