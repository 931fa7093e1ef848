// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/task/attempt_key.hpp"
#include "storage/rows/spec_reader.hpp"

#include <caf/actor_clock.hpp>
#include <caf/typed_response_promise.hpp>

#include <deque>
#include <map>
#include <string>
#include <vector>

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

  /// The reply to a committed change, which waits for the workers.
  struct pending_reply {
    proto::Reply reply;
    caf::typed_response_promise<proto::Reply> promise;
    /// The attempts that the change concerns.
    std::vector<attempt_key> attempts;
    caf::actor_clock::time_point deadline;
  };

  /// The requests that are not planned yet.
  std::deque<request> requests;

  /// The requests whose commands were proposed together, by their order. Each
  /// command counts on the success of those before it, and no two concern the
  /// same outermost task. A request whose plan was stale stays here until all
  /// commands have their outcomes.
  std::map<size_t, request> proposed;

  /// Number of those commands without an outcome.
  size_t in_flight = 0;

  /// How many commands may be proposed together. A refused one makes all after
  /// it stale, so this grows only while none is.
  size_t window = 1;

  std::vector<pending_reply> replies;

  /// Until this time, a new lease may be older than the last change or cancel.
  caf::actor_clock::time_point recent_until;

  /// The same for the excludes.
  caf::actor_clock::time_point excludes_until;

  spec_reader specs;
};

} // namespace coppice
