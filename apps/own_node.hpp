// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What `coppice node` does when it gets no config file.

#pragma once

#include "config/node/options.hpp"

#include <filesystem>
#include <functional>

namespace coppice {

/// Returns whether a command line has neither a file nor the identity of a
/// node.
bool names_no_node(const node_arguments& x);

/// Returns the config file in the user's state folder. The first call creates
/// it, with the credential of a single node.
result<std::filesystem::path> prepare_own_node();

/// Makes this user an admin of *x*, if that is a manager.
/// @returns What the node process calls to sign the user in, once it serves.
result<std::function<void()>> prepare_welcome(const node_config& x);

} // namespace coppice
