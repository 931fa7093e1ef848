// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/node/node_config.hpp"
#include "runtime/error.hpp"
#include "runtime/os/unique_fd.hpp"

#include <vector>

namespace coppice {

/// Opens a listening socket. If the port is in use, retries for 2 s, because a
/// node that was just killed may still hold it.
/// @param option The option that contains *where*, for error messages.
/// @param replaced Our own sockets that are about to be closed. If there are
///                 any, only binds, to check that no other process has the
///                 port.
/// @returns `system_failure` if listening there is impossible.
result<unique_fd> listen_on(const node_config& config, const char* option,
                            const host_port& where,
                            const std::vector<unique_fd>& replaced = {});

/// Checks that this machine has the addresses on which a node would listen,
/// except for those of the sockets that its keeper holds.
result<> check_addresses(const node_config& x);

} // namespace coppice
