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

/// What the TASK_TRACKER remembers about changes of tasks.
struct change_queue {
  struct request {
    proto::ChangeRequest what;
    std::string by;
    caf::typed_response_promise<proto::Reply> promise;
    /// How often the tables have moved on before its command was applied.
    int stale_plans = 0;
  };

  /// Each is planned from the outcome of the one before, so only the first has
  /// a command under way.
  std::deque<request> requests;

  /// Until then, a new lease may come with the clocks from before a change.
  caf::actor_clock::time_point recent_until;

  /// Attempts that must restart, and are told so when they report their start.
  std::set<attempt_key> restarts;
};

} // namespace coppice
