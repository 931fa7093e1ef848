// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/commands/bench/bench_session.hpp"

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// Submits copies of one task, and tracks them until they have succeeded.
class task_batches {
public:
  task_batches(bench_session& session, proto::TaskSpec spec);

  result<> submit(size_t count);

  /// Waits until all tasks of the oldest batch have succeeded.
  /// @param with_attempts Whether the reply includes the tasks' attempts.
  /// @returns `system_failure` if a task ended in another way, and
  ///          `deadline_exceeded` if none ended within the session's patience.
  result<proto::GetReply> await_oldest(bool with_attempts);

  /// Cancels the unfinished tasks, or prints how the user can do that.
  void cancel_rest();

private:
  result<> send_submit(const proto::Request& request);

  /// Records the accepted tasks as a batch. Fails if any task was refused.
  result<> record_ids(const proto::SubmitReply& reply);

  /// Returns the error for a task that does not end, with the cluster's reason.
  error explain_stall(const std::string& id);

  /// Returns whether the cluster has confirmed the cancellation.
  bool send_cancels();

  bench_session& session_;
  proto::TaskSpec spec_;
  /// The ids of each unfinished batch, the oldest first.
  std::deque<std::vector<std::string>> open_;
  /// A submit whose outcome is unknown. Repeating it returns the same ids.
  std::optional<proto::Request> unconfirmed_;
};

} // namespace coppice
