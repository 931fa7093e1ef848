// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"

#include <map>
#include <optional>
#include <string>

namespace coppice {

/// Returns whether *x* has a name or a path in place of a task id, also among
/// the dependencies of new tasks.
bool has_task_names(const proto::Request& x);

/// Has a manager resolve the names in a request, and then issues the request
/// with ids. Does no I/O.
class named_request {
public:
  /// @pre `has_task_names(x)`
  explicit named_request(proto::Request x);

  /// Returns the next request to send.
  proto::Request next() const;

  /// Handles the reply to the request from `next`.
  /// @returns The reply to the whole request, once there is one. A path that
  ///          names no task is refused in the same way as an unknown id.
  std::optional<proto::Reply> on_reply(const proto::Reply& x);

private:
  /// Puts the ids into the request.
  /// @returns The reply, if the request must not be sent.
  std::optional<proto::Reply> on_resolved(const proto::Reply& x);

  proto::Request request_;
  proto::Request resolve_;
  bool is_resolved_ = false;
  /// Why items of the request have no id, by their places.
  std::map<int, proto::Error> refusals_;
  /// The paths among them that a request waits for, although they are early.
  std::map<int, std::string> awaited_;
};

} // namespace coppice
