// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/launcher.pb.h"
#include "runtime/os/frame.hpp"
#include "runtime/os/unique_fd.hpp"

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// The launcher's end of its socket to the node. Never blocks.
class launcher_channel {
public:
  // -- constructors, destructors, and assignment operators --------------------

  /// @param socket Invalid: there is no node.
  explicit launcher_channel(unique_fd socket = {})
    : socket_(std::move(socket)) {}

  // -- modifiers --------------------------------------------------------------

  /// Reads available data.
  /// @returns The requests that are complete.
  std::vector<proto::LaunchRequest> receive();

  /// Queues *x* for the next `flush`, if there is a node.
  void send(const proto::LaunchEvent& x);

  /// Sends as much as the socket accepts.
  void flush();

  /// Gives up on a node that has broken the protocol.
  /// @param why Printed to the standard error.
  void distrust(const char* why);

  // -- properties -------------------------------------------------------------

  int socket() const noexcept {
    return socket_.get();
  }

  bool connected() const noexcept {
    return static_cast<bool>(socket_);
  }

  bool is_distrusted() const noexcept {
    return is_distrusted_;
  }

  /// Returns the events to wait for with `poll`.
  short poll_events() const noexcept;

  /// Returns whether so much data waits for the node that news should wait.
  bool is_congested() const noexcept;

private:
  // -- member variables -------------------------------------------------------

  unique_fd socket_;

  bool is_distrusted_ = false;

  frame_reader reader_;

  /// Frames for the node; the first `sent_` bytes have been sent.
  std::string outbox_;

  size_t sent_ = 0;
};

} // namespace coppice
