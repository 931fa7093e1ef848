// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/frame_mailbox.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace coppice {

/// Copies bytes between file descriptors and the channels of a `coppice exec`
/// or `forward` session. Each channel has a flow-control window, so an unread
/// channel does not block the others. Used by one thread. The process must
/// ignore SIGPIPE.
class channel_pump {
public:
  explicit channel_pump(frame_mailbox& frames) : frames_(frames) {}

  /// Adds a channel, which is removed once both directions have ended.
  /// @param from Its bytes go to the other end; may be invalid.
  /// @param to Gets the bytes from the other end; may be invalid.
  void add(uint32_t number, unique_fd from, unique_fd to);

  /// Adds a channel for a socket, and makes the socket non-blocking.
  void add_socket(uint32_t number, unique_fd socket);

  /// Tells the other end that a channel will carry nothing.
  void refuse(uint32_t number);

  /// Runs one round of the event loop: waits for I/O, and copies what it can.
  /// @param other A descriptor that also ends the wait when readable; -1: none.
  /// @param on_frame Receives the frames that are not data or flow control.
  void turn(int other,
            const std::function<void(const proto::AttachFrame&)>& on_frame);

  /// Returns whether any descriptor may still have bytes to send.
  bool is_reading() const;

  /// Returns whether bytes from the other end wait for their descriptor.
  bool is_writing() const;

  size_t size() const {
    return channels_.size();
  }

  /// Returns `errno` of the last write that failed although its reader was
  /// still there; 0 if none did.
  int write_error() const {
    return write_error_;
  }

private:
  struct channel {
    unique_fd from;
    unique_fd to;
    /// Bytes from the other end that have not been written to *to* yet.
    std::string pending{};
    /// Number of bytes sent that the other end has not acknowledged.
    size_t in_flight = 0;
    /// Number of bytes written to *to* that this end has not acknowledged.
    size_t unreported = 0;
    /// The other end has no more bytes.
    bool has_end = false;
    /// Both descriptors refer to the same socket.
    bool is_socket = false;
  };

  /// @returns False if the frame is not data or flow control.
  bool handle(const proto::AttachFrame& x);

  void read(uint32_t number, channel& x);

  void write(uint32_t number, channel& x);

  void stop_writing(uint32_t number, channel& x);

  frame_mailbox& frames_;

  std::map<uint32_t, channel> channels_;

  int write_error_ = 0;
};

/// Returns an empty frame for a channel.
inline proto::AttachFrame frame_for(uint32_t channel) {
  proto::AttachFrame out;
  out.set_channel(channel);
  return out;
}

} // namespace coppice
