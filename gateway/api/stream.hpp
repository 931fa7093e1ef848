// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "gateway/api/routes.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>

namespace coppice::api {

/// An answer in parts, made from repeated replies of the cluster. Does no I/O:
/// the caller asks, waits and sends.
class stream {
public:
  /// What to do after a reply.
  struct step {
    /// Head of the answer, given once, before the first part. If it has a body,
    /// it is the whole answer, and this is the last step.
    std::optional<http::response> head;
    /// Part to send; may be empty.
    std::string part;
    bool ends = false;
    /// Pause before the next question, once the part is sent. A long poll needs
    /// none: the caller adds `pause_after`.
    std::chrono::milliseconds pause{0};
    /// With *ends*: the answer is incomplete, and must not look complete.
    bool cut = false;
  };

  virtual ~stream() = default;

  /// Returns what to ask next.
  virtual proto::Request next() = 0;

  /// Handles the reply to that, which may be a refusal.
  virtual step on_reply(const proto::Reply& x) = 0;
};

/// Keeps endless text from being silent for so long that a proxy gives up. A
/// client that accepts gzip gets the text unchanged, and so does one that needs
/// no signs of life.
stream_ptr with_life_signs(const call& x, stream_ptr text);

/// Streams the output of a task.
/// @returns `invalid_argument` that says what is wrong with the call.
result<stream_ptr> open_logs(const call& x);

/// Streams the output of one instance of a service.
/// @returns as `open_logs`.
result<stream_ptr> open_service_output(const call& x);

/// Streams the output of the last run of a trigger.
/// @returns as `open_logs`.
result<stream_ptr> open_trigger_logs(const call& x);

/// Streams the progress of a task as server-sent events.
/// @returns as `open_logs`.
result<stream_ptr> open_progress(const call& x);

} // namespace coppice::api
