// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/attach/frame_stream.hpp"
#include "runtime/guarded.hpp"
#include "runtime/os/unique_fd.hpp"

#include <atomic>
#include <functional>
#include <vector>

namespace coppice {

/// Passes the frames of a session between a `channel_pump` and the threads that
/// talk to the other end. Thread-safe.
class frame_mailbox {
public:
  /// @param on_send Called when the outgoing queue stops being empty.
  explicit frame_mailbox(std::function<void()> on_send);

  // -- for the pump -----------------------------------------------------------

  /// Queues a frame for the other end.
  void send(proto::AttachFrame x);

  /// Returns the frames that have arrived.
  std::vector<proto::AttachFrame> take();

  /// Returns an eventfd that is readable when frames have arrived, or after
  /// `close`; -1 if it could not be created.
  int bell() const {
    return wake_event_fd_.get();
  }

  bool is_closed() const {
    return is_closed_;
  }

  // -- for the other threads --------------------------------------------------

  void receive(const proto::FrameBatch& x);

  /// Passes a locally created frame to the pump, as if it had been received.
  void post(proto::AttachFrame x);

  /// @param with_frames If false, the batch only acknowledges received frames.
  proto::FrameBatch next_batch(bool with_frames);

  bool has_unconfirmed();

  /// Ends the pump.
  void close();

private:
  struct queues {
    frame_stream stream;
    std::vector<proto::AttachFrame> arrived;
  };

  /// Wakes the thread that polls `wake_event_fd_`.
  void ring() const;

  guarded<queues> queues_;

  std::function<void()> on_send_;

  unique_fd wake_event_fd_;

  std::atomic<bool> is_closed_ = false;
};

} // namespace coppice
