// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/os/frame_mailbox.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace coppice {

/// Copies bytes between descriptors and the channels of a session. Each channel
/// has a window, so one that nobody reads holds up no other. Used by one
/// thread. The process must ignore SIGPIPE.
class channel_pump {
public:
  explicit channel_pump(frame_mailbox& frames) : frames_(frames) {}

  /// Adds a channel, which is removed once both directions have ended.
  /// @param from Its bytes go to the other end; may be invalid.
  /// @param to Gets the bytes from the other end; may be invalid.
  void add(uint32_t number, unique_fd from, unique_fd to);

  /// Adds a connection, which it makes non-blocking.
  void add_socket(uint32_t number, unique_fd socket);

  /// Tells the other end that a channel will carry nothing.
  void refuse(uint32_t number);

  /// Waits until something happens, and copies what it can.
  /// @param other Also ends the wait when it is readable; -1: none.
  /// @param on_frame Gets the frames that are not about bytes.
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
    /// Received, and not written yet.
    std::string pending{};
    /// Number of bytes that the other end has not reported as delivered, ...
    size_t in_flight = 0;
    /// ... and of those that this end has not.
    size_t unreported = 0;
    /// The other end has no more bytes.
    bool has_end = false;
    /// Both descriptors are of one connection.
    bool is_socket = false;
  };

  /// @returns False if the frame is not about bytes.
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
