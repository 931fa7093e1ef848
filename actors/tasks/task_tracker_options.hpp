// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"
#include "planning/file_requests.hpp"
#include "runtime/batch.hpp"
#include "storage/query/history_walk.hpp"

#include <chrono>
#include <functional>
#include <string>

namespace coppice {

/// Start options of the TASK_TRACKER.
struct task_tracker_options {
  /// Name of the shard, for the log.
  std::string group = "shard-0";
  /// How long the leases of a node last without a report from it.
  std::chrono::milliseconds lease{10'000};
  /// Maximum time for which the leases of commands are extended while their
  /// node is silent (`lease.patience`).
  std::chrono::milliseconds patience{0};
  /// Silence after which the list of nodes shows a node as down.
  std::chrono::milliseconds down_after{3'000};
  /// How long a worker may take to stop an attempt.
  std::chrono::milliseconds stop_grace{10'000};
  /// Interval between checks for expired leases and timeouts.
  std::chrono::milliseconds tick{100};
  /// Timeout for a worker to send its part of a log.
  std::chrono::milliseconds log_timeout{3'000};
  /// Maximum number of requests that wait for the end of tasks. Further ones
  /// are answered at once.
  size_t max_waits = 2'000;
  /// How long tasks are kept after their end, and how many are removed at a
  /// time.
  history_limits history;
  /// Size limit for each command that the tracker itself proposes to end or
  /// cancel tasks.
  batch_limit batch{};
  /// The option `task.max_payload`.
  size_t max_payload_bytes = size_t{1} << 20;
  /// While there are leases, the current time is committed at least this often,
  /// so that the next leader knows how long they ran. 0: never.
  std::chrono::milliseconds date_interval{0};
  /// Whether to remove no tasks before a `cluster_facts` arrives, because a
  /// product may keep them for longer.
  bool awaits_facts = false;
  /// The DIRECTORY, and the FILE_DESK of this shard; invalid in some tests.
  api_actor cluster{};
  api_actor files{};
  /// Returns the current limits of the store of files.
  std::function<file_policy()> store_policy{};
};

} // namespace coppice
