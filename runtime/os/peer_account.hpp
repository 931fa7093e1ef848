// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Which account of this machine is at the other end of a connection.

#pragma once

#include "runtime/error.hpp"

#include <sys/types.h>

#include <cstdint>
#include <string>

namespace coppice {

/// How this process got its end of a connection.
enum class socket_origin : uint8_t { accepted, dialled };

/// Asks the kernel who owns the other end of a TCP or Unix socket.
/// @pre A dialled TCP socket leads to an address of this machine.
/// @returns `not_found` if that end is closed or in another network namespace;
///          `forbidden` if this kernel or user namespace can never tell;
///          `system_failure` if another try may work.
result<uid_t> peer_account(int fd, socket_origin origin);

/// Returns whether *x* is root or the user of this process.
bool is_root_or_self(const result<uid_t>& x);

/// Checks that a dialled socket without TLS leads to root, the user of this
/// process, the account `coppice`, or an address that is not loopback.
/// @returns `protocol_violation` for any other account; `forbidden` as above;
///          `unreachable` if another try may work.
result<> check_dialled_account(int fd);

/// Returns the login name, or the number if there is none.
std::string account_name(uid_t x);

} // namespace coppice
