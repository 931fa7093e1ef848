// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/os/frame.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace coppice {

/// The launcher's end of its socket to the node. Never blocks.
class launcher_channel {
public:
  // -- constructors, destructors, and assignment operators --------------------

  /// @param socket Owned by the caller.
  explicit launcher_channel(int socket) : socket_(socket) {}

  // -- modifiers --------------------------------------------------------------

  /// Reads available data.
  /// @returns The requests that are complete.
  std::vector<proto::LaunchRequest> receive();

  /// Queues *x* for the next `flush`.
  void send(const proto::LaunchEvent& x);

  /// Sends as much as the socket accepts.
  void flush();

  /// Gives up on the node.
  /// @param why Printed to the standard error unless null.
  void disconnect(const char* why);

  // -- properties -------------------------------------------------------------

  int socket() const noexcept {
    return socket_;
  }

  bool connected() const noexcept {
    return connected_;
  }

  /// Returns the events to wait for with `poll`.
  short poll_events() const noexcept;

  /// Returns whether so much data waits for the node that its commands should
  /// wait, too.
  bool is_congested() const noexcept;

private:
  // -- member variables -------------------------------------------------------

  int socket_;

  bool connected_ = true;

  frame_reader reader_;

  /// Frames for the node; the first `sent_` bytes have been sent.
  std::string outbox_;

  size_t sent_ = 0;
};

} // namespace coppice
