// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/services/instance.hpp"
#include "actors/worker/executor_options.hpp"
#include "actors/worker/kinds/exec_host.hpp"
#include "worker/commands/handover.hpp"

#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// The actors that run the commands of a node, and the commands that earlier
/// incarnations have left. The node's two workers share them.
class node_commands {
public:
  /// @param main Pool of the real cluster; null unless the node is a worker.
  explicit node_commands(std::shared_ptr<slot_pool> main)
    : pool(std::move(main)),
      own_pool_(pool ? pool->with_own_slots() : nullptr) {}

  /// Lists the commands that the launcher has kept running, allocates their
  /// resources, and starts LAUNCHER_LINK, ATTACH_HOST and EXEC_HOST.
  /// @param socket The socket to the launcher.
  /// @param cluster Name of the real cluster.
  /// @param options Options of EXEC_HOST; this function adds the launcher and
  ///                the shared counters.
  result<> start(caf::actor_system& sys, int socket, const std::string& cluster,
                 exec_host_options options,
                 std::shared_ptr<local_services> services);

  /// Fills in the options with which a worker runs commands and adopts those of
  /// its cluster. Before `start`, the worker gets no means to run commands.
  /// @param is_own Whether the worker belongs to the node's own cluster, which
  ///               runs local triggers, or to the real one.
  void equip(executor_options& x, bool is_own) const;

  /// Decides what becomes of the kept commands of the node's own cluster.
  /// @param are_adopted If false, the commands are killed and their slots
  ///                    freed.
  void resolve_own_commands(bool are_adopted);

  /// Returns whether the node's own cluster runs anything. Thread-safe.
  bool runs_own_tasks() const {
    return own_pool_->taken(true) > 0;
  }

  /// Adds a warning if a file transfer is blocked. Thread-safe.
  void add_troubles(std::vector<std::string>& out) const;

  std::shared_ptr<slot_pool> pool;

  /// Memory that the commands of tasks use.
  std::shared_ptr<std::atomic<uint64_t>> used_bytes
    = std::make_shared<std::atomic<uint64_t>>();

  std::shared_ptr<std::atomic<uint64_t>> used_centicpus
    = std::make_shared<std::atomic<uint64_t>>();

  std::shared_ptr<transfer_warnings> troubles
    = std::make_shared<transfer_warnings>();

  launcher_actor launcher;

  exec_host_actor host;

  attach_host_actor sessions;

  std::shared_ptr<active_folders> active = std::make_shared<active_folders>();

  /// Allocates the worker's disk space to the inputs of attempts.
  std::shared_ptr<work_disk> room;

  std::shared_ptr<environment_shelf> environments;
  /// Service instances of earlier incarnations, until SERVICE_HOST adopts them.
  std::vector<kept_instance> instances;

  /// What is known about the node process that will replace this one.
  std::shared_ptr<handover> successor = std::make_shared<handover>();

private:
  /// See `executor_options`.
  api_actor store_;
  file_access files_;

  /// See `rank_address`.
  bool is_loopback_ = false;

  std::shared_ptr<slot_pool> own_pool_;

  std::vector<kept_attempt> kept_;

  std::vector<kept_attempt> own_kept_;
};

} // namespace coppice
