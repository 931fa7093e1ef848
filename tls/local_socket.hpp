// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/tls.pb.h"
#include "runtime/error.hpp"
#include "runtime/os/unique_fd.hpp"

#include <cstdint>
#include <filesystem>
#include <string>

// The Unix sockets through which users and tasks reach a node on their own
// machine. They are abstract: like ports, they need no file and end with their
// process. Their names begin with '@'.

namespace coppice::tls {

/// Returns a node's socket name that depends only on its data folder, not on
/// its port.
std::string socket_of_node(const std::filesystem::path& data_dir);

/// Returns the socket name that corresponds to the address and port of
/// *listener*.
std::string socket_beside(int listener);

/// @returns A socket that does not block, or `system_failure`.
result<unique_fd> listen_locally(const std::string& name);

/// @returns A socket that does not block; none if nobody listens.
unique_fd dial_locally(const std::string& name);

/// Connects to the Unix socket of the node that has this port on this machine;
/// returns no socket if there is none.
/// @param host A numeric address.
/// @returns `protocol_violation` if several sockets stand for that port.
result<unique_fd> dial_beside(const std::string& host, uint16_t port);

/// Returns the user at the other end of such a socket as a client: an admin if
/// it is root or runs the node.
/// @returns `protocol_violation` for any other user.
result<proto::Identity> local_user(int fd);

} // namespace coppice::tls
