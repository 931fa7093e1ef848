// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/slurm/step_channel.hpp"
#include "runtime/os/unique_fd.hpp"

#include <chrono>
#include <cstdint>
#include <map>

namespace coppice::slurm {

/// Moves the standard streams of a step between descriptors and a
/// `step_channel`. No descriptor that is slow holds up the others.
class step_pump {
public:
  /// Replaces the connection, which must be a socket.
  void connect(unique_fd socket);

  bool is_connected() const {
    return static_cast<bool>(socket_);
  }

  /// Waits until something can be moved or *wake* is readable, and moves it.
  void turn(int wake, std::chrono::milliseconds timeout);

  /// Sends what the sources already have, and closes them.
  void close_sources();

  /// Returns whether a sink has lost its reader since the last call.
  bool take_broken_sink() {
    return std::exchange(has_broken_sink_, false);
  }

  /// Returns whether anything has arrived since the last call.
  bool take_received() {
    return std::exchange(has_received_, false);
  }

  /// The caller handles the messages other than data.
  step_channel channel;

  /// By the number of their stream. Each is removed when it ends, and data for
  /// a missing sink is dropped.
  std::map<uint32_t, unique_fd> sources;
  std::map<uint32_t, unique_fd> sinks;

private:
  /// Returns the sink that the next message waits for, or -1.
  int awaited_sink();

  void write_to_sink();

  /// Returns whether the source may have more.
  bool read_source(uint32_t stream);

  void use_socket(short events);

  unique_fd socket_;
  bool has_broken_sink_ = false;
  bool has_received_ = false;
};

} // namespace coppice::slurm
