// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/unique_fd.hpp"

#include <optional>

// The socket between a keeper and its launcher. Each message is one byte, and
// may carry a descriptor. The launcher kills all commands and ends when the
// keeper's end is closed. The two may be different versions.

namespace coppice {

enum class keeper_opcode : char {
  /// To the launcher: the attached descriptor is the socket of the next node.
  next_node = 'n',
  /// To the launcher: exec the keeper's binary, which may be a new version.
  renew = 'r',
  /// To the keeper: the node has exited, and only the commands kept for the
  /// next node are left. A launcher without such commands exits instead.
  keeps = 'k',
  /// Never sent: the other end is closed.
  closed = 0,
};

struct keeper_message {
  keeper_opcode word = keeper_opcode::closed;
  /// The descriptor that was attached to the message, if any.
  unique_fd passed{};
};

/// Sends a message without blocking, and returns whether that worked.
bool send_keeper_opcode(int line, keeper_opcode x, int passed = -1);

/// Returns the next message without blocking; `nullopt` if there is none.
std::optional<keeper_message> receive_keeper_opcode(int line);

} // namespace coppice
