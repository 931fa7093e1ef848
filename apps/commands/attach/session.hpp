// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "runtime/os/frame_mailbox.hpp"

#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

namespace coppice {

/// Wraps *x* in a `Request`, and gives it a random session id if it has none.
proto::Request session_envelope(proto::AttachRequest x);

/// The client's end of a session with a running command. Two threads carry the
/// frames, each on a separate connection: one long-polls for the worker's
/// frames, and the other sends the client's.
class client_session {
public:
  /// Opens a session.
  /// @param first The request that opens the session.
  static result<std::unique_ptr<client_session>>
  open(context& ctx, proto::AttachRequest first);

  /// @param next Template for all later requests of the session.
  client_session(const client_options& how, proto::AttachRequest next);

  /// Closes the session on the worker, if the worker is reachable.
  ~client_session();

  client_session(const client_session&) = delete;

  client_session& operator=(const client_session&) = delete;

  /// Returns the frame queues, which are closed if the session breaks.
  frame_mailbox& frames() {
    return frames_;
  }

  /// Returns why the session broke.
  std::string failure();

private:
  /// Retries a request until it is answered or the session is over.
  /// @returns Whether the request was answered.
  bool exchange(client& to, proto::AttachRequest x);

  void read_frames();

  void write_frames();

  void wake_writer();

  client_options how_;

  proto::AttachRequest request_template_;

  std::mutex mutex_;

  std::condition_variable has_work_;

  std::string failure_;

  frame_mailbox frames_{[this] { wake_writer(); }};

  std::thread reader_;

  std::thread writer_;
};

} // namespace coppice
