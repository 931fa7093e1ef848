// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The access of the user who has set up a manager, or runs it without options.

#pragma once

#include "apps/cli/command.hpp"
#include "config/node/node_config.hpp"

namespace coppice {

/// Gives this user a new admin credential, which the manager *x* signs, and a
/// profile that leads to its cluster. Needs no running node.
/// @returns How to connect with it.
result<client_options> grant_own_user(const node_config& x);

/// Signs in that user's Python, and prints the address of the dashboard. Only
/// warns of a failure.
/// @param ctx Has the connection from `grant_own_user`.
void welcome_own_user(context& ctx);

} // namespace coppice
