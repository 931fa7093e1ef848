// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/request/task_path.hpp"

#include <optional>

namespace coppice {

/// Returns whether *x* has a path, such as 3.1.13/price, in place of an id.
bool has_task_paths(const proto::Request& x);

/// Resolves the task paths in a request, since managers accept only ids, and
/// then issues the request with those ids. Does no I/O.
class named_request {
public:
  /// @pre `has_task_paths(x)`
  explicit named_request(proto::Request x);

  /// Returns the next request to send.
  proto::Request next() const {
    auto out = finder_.is_done() ? request_ : finder_.next();
    out.set_by(request_.by());
    out.set_role(request_.role());
    return out;
  }

  /// Handles the reply to the request from `next`.
  /// @returns The reply to the whole request, once there is one. A path that
  ///          names no task is refused in the same way as an unknown id.
  std::optional<proto::Reply> on_reply(const proto::Reply& x);

private:
  proto::Request request_;
  path_finder finder_;
};

} // namespace coppice
