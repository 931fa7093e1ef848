// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/task.pb.h"
#include "tests/planning/pipelines/pipeline_rules.hpp"
#include "tests/simulation/os/fibers.hpp"
#include "tests/simulation/trigger_history.hpp"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice::sim {

// What users have been promised and what has really run. The rules compare the
// cluster's answers with it.

/// The values of `--attempt-timeout` that may be in force.
struct limit_range {
  void add(duration x) {
    min = std::min(min, x);
    max = std::max(max, x);
  }

  duration min = never;
  duration max{0};
  /// When the worker has confirmed the only value.
  duration confirmed_at{0};
};

/// One process of a command.
struct execution {
  /// Its index in `user_record::executions`, and its result.
  size_t number = 0;
  std::string task;
  uint32_t attempt = 0;
  std::string node;

  /// The file that exists while the worker wants a checkpoint.
  std::filesystem::path request_file;

  /// For a gang, *task* is the same on all ranks.
  uint32_t rank = 0;

  /// The step from which it has resumed.
  uint32_t first_step = 0;

  /// The last step that it has saved, or would have saved on a stop signal.
  uint32_t saveable_step = 0;

  /// The step of its first save; 0 if it has made none.
  uint32_t first_saved_step = 0;

  /// The last step at which it has checked whether a checkpoint is wanted.
  uint32_t asking_step = 0;

  /// For a rank: the inodes of the inputs on all workers at its start. Their
  /// paths can change at a launch.
  std::set<ino_t> inputs_at_start;
  /// For a rank: the size of the shard that it has written last.
  size_t shard_bytes = 0;
  /// The number of the newest change that it has seen.
  uint32_t version = 0;
  limit_range limits;
  duration started_at = now();
  duration warned_at = never;
  duration ended_at = never;
  /// The disk of its node was stalled then.
  bool has_ended_in_stall = false;
  /// It has exited with 0 before any stop.
  bool has_succeeded = false;
  /// After that, a leftover process was stopped while it wrote the output.
  bool has_stopped_writer = false;
  /// It has failed, and not because another rank has ended.
  bool has_own_failure = false;
  /// It has ended before the step at which all ranks end.
  bool has_left_peers = false;
  /// At its success, its folder was not that of an undisturbed run.
  bool has_lost_changes = false;
  /// The size of the file `rows` then; 0 if the command writes none.
  size_t rows_bytes = 0;
  bool was_killed = false;
  /// Its worker has killed it because it had no lease.
  bool is_dropped = false;
  bool was_adopted = false;
  bool has_saved = false;
  /// The node's WORKER, or an actor below it, was killed while the command ran.
  bool has_lost_executor = false;
};

/// An acknowledged change of the command, its inputs or its variables.
struct acknowledged_change {
  uint32_t version = 0;
  /// The latest attempt of each task just afterwards.
  std::map<std::string, uint32_t> attempts;
};

/// Each user submits one task, distributed job or run, or applies one trigger
/// or pipeline.
struct user_record {
  /// Several users have the same name, which is not authenticated.
  std::string owner() const {
    return "person" + std::to_string(number % 3) + '?';
  }

  uint32_t number = 0;
  std::string id{};
  /// As submitted.
  proto::TaskSpec spec{};
  limit_range limits{};
  std::deque<execution> executions{};
  /// Each write of a shard is one byte longer than the previous one.
  size_t shard_writes = 0;
  std::deque<acknowledged_change> changes{};
  /// The user has tried to cancel, pause or correct the task.
  bool has_intervened = false;
  bool has_retried = false;
  bool is_done = false;
  /// The piece that the user has tried to run again after its job had
  /// succeeded.
  std::string rerun_piece{};
  std::optional<trigger_history> trigger{};
  /// The ids of the trigger's runs that the user has seen.
  std::set<std::string> runs{};
  /// The due times and events of those runs.
  std::set<std::string> firings{};

  /// Its processes have the same numbers as *executions*.
  std::optional<test::pipeline_rules> pipeline{};
};

struct ledger {
  /// The data folders of the workers.
  std::vector<std::filesystem::path> worker_folders;

  /// Commands fail on these workers, except for the steps of pipelines.
  std::set<std::string> broken_nodes;

  /// From then on, no fault disturbs the cluster.
  duration calm_since = never;

  /// By their numbers, which begin with 1.
  std::map<uint32_t, user_record> users;
  /// The latest attempt of each exclusive task that has done any work.
  std::map<std::string, uint32_t> exclusive_attempts;
};

} // namespace coppice::sim
