// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"
#include "runtime/dispatch/dispatcher.hpp"

#include <caf/typed_response_promise.hpp>

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// The requests of scheduling clients that want to know when this shard has a
/// task for them; see `Request.is_watch`.
class task_watches {
public:
  using ms = std::chrono::milliseconds;

  using reply_promise = caf::typed_response_promise<proto::Reply>;

  task_watches() = default;

  task_watches(const task_watches&) = delete;

  task_watches& operator=(const task_watches&) = delete;

  /// Answers all watches, whose senders then ask the next leader.
  ~task_watches();

  void add(const proto::LeaseTasksRequest& x, ms now, reply_promise promise);

  /// Answers the watches for which a task waits.
  void wake(dispatcher& tasks, queue_reader& queue);

  /// Answers the watches whose wait is over.
  void expire(ms now);

  /// Ends the watches of the request that *x* recalls.
  void recall(const proto::LeaseTasksRequest& x);

  bool empty() const {
    return all_.empty();
  }

private:
  struct watch {
    proto::LeaseTasksRequest request;
    ms ends;
    reply_promise promise;
  };

  /// Sorted kinds, and labels.
  using abilities
    = std::pair<std::vector<std::string>, std::vector<std::string>>;

  void answer_if(const proto::Reply& reply, auto is_due);

  std::map<abilities, std::vector<watch>> all_;
};

} // namespace coppice
