// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/tasks/task_messages.hpp"
#include "runtime/batch.hpp"
#include "runtime/health/quarantine.hpp"

#include <chrono>
#include <optional>
#include <string>

namespace coppice {

/// Start options of the JOB_SCHEDULER.
struct job_scheduler_options {
  /// Name of the shard, for the log.
  std::string group = "shard-0";
  /// Name of this node, for messages.
  std::string node{};
  /// Limit for each of the commands that a submit is cut into.
  batch_limit command{1'000, size_t{128} << 10};
  /// Maximum size of an encoded spec.
  size_t max_payload_bytes = size_t{1} << 20;
  /// Maximum number of tasks that one command leases. It is small, so that
  /// workers run one batch while the next is picked and committed.
  size_t max_leases = 250;
  /// Maximum size of a message with assignments.
  batch_limit max_assignments{1'000, size_t{8} << 20};
  /// Rules for the quarantine of nodes.
  quarantine_limits bad_nodes;
  /// Forwards requests to the other shards; invalid in tests.
  api_actor cluster{};
  /// Whether to lease nothing before the list of nodes arrives, because a node
  /// may be drained.
  bool awaits_nodes = false;
  /// What this manager knows of the cluster at the start, if anything.
  std::optional<cluster_facts> facts{};
  /// Time in which a new leader hears what products hold, and what other shards
  /// want. It leases nothing before that if products may be competing.
  std::chrono::milliseconds settling{0};
};

} // namespace coppice
