// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/error.hpp"
#include "runtime/os/unique_fd.hpp"

#include <sys/types.h>

#include <cstdint>
#include <vector>

namespace coppice {

/// Checks that some of *processes* listen on a TCP port, and nobody else does.
/// @returns `not_found` with the ports on which they do listen.
result<> check_own_port(const std::vector<pid_t>& processes, uint16_t port);

/// Connects to *port* if it passes `check_own_port`. Blocks for at most two
/// seconds.
result<unique_fd> connect_to_own_port(const std::vector<pid_t>& processes,
                                      uint16_t port);

/// Returns a TCP port that is free on all addresses of this machine.
result<uint16_t> find_free_port();

} // namespace coppice
