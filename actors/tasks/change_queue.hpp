// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/task/attempt_key.hpp"

#include <caf/actor_clock.hpp>
#include <caf/typed_response_promise.hpp>

#include <deque>
#include <set>
#include <string>

namespace coppice {

/// The TASK_TRACKER's state for requests that change the options of tasks.
struct change_queue {
  struct request {
    proto::ChangeRequest what;
    std::string by;
    caf::typed_response_promise<proto::Reply> promise;
    /// How often the task changed between planning this request and applying
    /// its command.
    int stale_plans = 0;
  };

  /// Each request is planned from the outcome of the previous one, so only the
  /// first has a command in flight.
  std::deque<request> requests;

  /// Until this time, a new lease may still carry the timeouts from before the
  /// last change.
  caf::actor_clock::time_point recent_until;

  /// Attempts that must restart. Their workers get the order once they report
  /// that the attempt has started.
  std::set<attempt_key> restarts;
};

} // namespace coppice
