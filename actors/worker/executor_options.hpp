// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/group_messages.hpp"
#include "actors/node_news.hpp"
#include "actors/worker/command_inspection.hpp"
#include "actors/worker/task_run.hpp"
#include "files/file_access.hpp"
#include "runtime/disk/folder_bounds.hpp"
#include "runtime/disk/log_bounds.hpp"
#include "runtime/dispatch/slot_pool.hpp"
#include "runtime/health/disk_watch.hpp"
#include "runtime/health/known_cluster.hpp"
#include "runtime/os/command_rights.hpp"
#include "runtime/os/output_guard.hpp"
#include "runtime/os/secret_store.hpp"
#include "runtime/task/task_context.hpp"
#include "runtime/worker/attempt_runner.hpp"
#include "runtime/worker/manager_session.hpp"
#include "worker/commands/handover.hpp"
#include "worker/folders/disk_users.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace coppice {

class work_disk;
class environment_shelf;

/// Start options of the EXECUTOR.
struct executor_options {
  // -- member types -----------------------------------------------------------

  using ms = std::chrono::milliseconds;

  // -- identity ---------------------------------------------------------------

  std::string node;
  uint64_t incarnation = 0;
  /// Value of `cluster.name`.
  std::string cluster;
  /// Labels of the form `key=value`.
  std::vector<std::string> labels;
  uint32_t slots = 1;
  /// Pool of the same slots, shared by the executors; created if null.
  std::shared_ptr<slot_pool> pool;
  /// Whether its cluster has a store of files.
  bool has_store = true;
  /// The way to that store, for logs; *store* is invalid if there is none.
  api_actor store;
  file_access files;
  /// Shard that it serves.
  uint32_t shard = 0;
  /// Number of its first connection. After a restart, it must not reuse any
  /// number of its predecessor.
  uint64_t first_connection = 1;
  /// Folder for the files of its attempts.
  std::filesystem::path data_dir;
  /// Finds the managers.
  manager_finder finder;
  registration_check is_registered = [] { return true; };

  // -- kinds of tasks ---------------------------------------------------------

  /// Kinds that are functions. "noop" and "sleep" are built in.
  std::vector<task_kind> kinds;
  /// Kinds that are not functions, mainly "exec", see `exec_starter`.
  std::map<std::string, run_starter> starters;

  /// Invalid if the node runs no commands.
  command_inspector inspector;

  // -- commands that outlive the process --------------------------------------

  /// Commands to adopt; their slots are taken already.
  std::vector<kept_attempt> kept;

  /// See `Hello`.
  std::vector<proto::CodeFault> crashes;

  /// See `run_start`.
  std::shared_ptr<stuck_threads> stuck;
  command_forgetter forget = [](const std::vector<uint64_t>&) {};
  std::shared_ptr<const handover> successor = std::make_shared<handover>();

  // -- timeouts ---------------------------------------------------------------

  /// Interval between keep-alives, capped at a third of the lease.
  ms keepalive{1'000};
  /// How long an attempt may take to stop before it is ended by force.
  ms term_grace{10'000};
  /// How long stopping the node may take, beyond *term_grace*.
  ms stop_slack{5'000};
  /// How long stopping the node may take if checkpoints are due.
  ms stop_budget{15'000};
  /// How long a manager may take to answer.
  ms answer_timeout{10'000};
  /// The same for a chunk of a checkpoint, which queues behind those of others.
  ms chunk_timeout{120'000};
  /// Pauses between failed attempts to connect; they double.
  ms backoff_min{50};
  ms backoff_max{2'000};

  /// How long an attempt waits for a slot before it is given back.
  ms slot_patience{200};

  // -- callbacks --------------------------------------------------------------

  /// Called with the number of shards that a manager names.
  std::function<void(uint32_t)> on_shards = [](uint32_t) {};
  /// Called when it has taken a slot of the pool or given one back.
  std::function<void()> on_slots = [] {};

  /// Called when it has failed while exclusive attempts ran. It has told them
  /// to stop, but nobody will see whether they do.
  std::function<void()> on_lost_exclusive = [] {};

  // -- output -----------------------------------------------------------------

  /// How much output is kept of ended attempts; the rest is removed regularly.
  log_bounds logs;
  /// The same for the folders of attempts that did not succeed.
  folder_bounds folders;
  /// Shared by the executors of a worker; `active` also with the EXEC_HOST.
  std::shared_ptr<kept_files> all_kept = std::make_shared<kept_files>();
  std::shared_ptr<active_folders> active = std::make_shared<active_folders>();
  /// Null in tests.
  std::shared_ptr<work_disk> room;
  std::shared_ptr<environment_shelf> environments;
  /// See `tool_labels` and `loopback_label`.
  std::vector<std::string> tools;
  /// How much output is kept of one attempt.
  output_limits output;
  /// See `attempt_paths`. WORKER appends the name of the shard to the folder.
  std::filesystem::path work_dir;
  secret_store_ptr secrets;

  /// `worker.user`.
  std::optional<system_user> user;
  /// Interval between checks of all output against `logs`.
  ms prune_interval{60'000};

  // -- for tests --------------------------------------------------------------

  /// A clock that keeps running while the machine is suspended.
  std::function<std::chrono::nanoseconds()> boot_time;
  /// Seed for the jitter; 0 picks a random one.
  uint32_t seed = 0;
  /// Whether to run what blocks in separate threads.
  bool threads = true;
  /// Nothing is offered while the folders of commands cannot be written.
  std::shared_ptr<const disk_watch> disk = std::make_shared<disk_watch>();

  known_cluster cluster_id = make_known_cluster();
};

/// Returns how long an EXECUTOR may take to stop.
inline std::chrono::milliseconds longest_stop(const executor_options& x) {
  return std::max(x.stop_budget, x.term_grace + x.stop_slack);
}

/// @pre *x* has a pool.
runner_options runner_options_of(const executor_options& x);

/// Returns the options of its session, except for `saved_ends`.
session_options session_options_of(const executor_options& x);

} // namespace coppice
