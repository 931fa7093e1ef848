// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/services/instance.hpp"
#include "actors/worker/executor_options.hpp"
#include "actors/worker/handover.hpp"
#include "actors/worker/kinds/exec_host.hpp"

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

  /// Asks the launcher what it has kept, books that, and starts LAUNCHER_LINK,
  /// ATTACH_HOST and EXEC_HOST.
  /// @param socket The socket to the launcher.
  /// @param cluster Name of the real cluster.
  /// @param options Gets the launcher, and what this object shares.
  result<> start(caf::actor_system& sys, int socket, const std::string& cluster,
                 exec_host_options options,
                 std::shared_ptr<local_services> services);

  /// Lets the worker of the real cluster, or of the node's own, run commands
  /// and adopt its share. Without `start` it only gets its pool.
  void equip(executor_options& x, bool is_own) const;

  /// Ends the claim of the node's own cluster on its kept commands.
  /// @param are_adopted False kills them.
  void settle_own(bool are_adopted);

  /// Returns whether the node's own cluster runs anything. Thread-safe.
  bool runs_own_tasks() const {
    return own_pool_->taken(true) > 0;
  }

  /// Adds why a transfer of files waits, if one does. Thread-safe.
  void add_troubles(std::vector<std::string>& out) const;

  std::shared_ptr<slot_pool> pool;

  /// Memory that the commands of tasks use.
  std::shared_ptr<std::atomic<uint64_t>> used_bytes
    = std::make_shared<std::atomic<uint64_t>>();

  std::shared_ptr<std::atomic<uint64_t>> used_centicpus
    = std::make_shared<std::atomic<uint64_t>>();

  std::shared_ptr<transfer_troubles> troubles
    = std::make_shared<transfer_troubles>();

  launcher_actor launcher;

  exec_host_actor host;

  attach_host_actor sessions;

  std::shared_ptr<work_disk> room;

  std::shared_ptr<environment_shelf> environments;
  /// Until SERVICE_HOST takes them.
  std::vector<kept_instance> instances;

  std::shared_ptr<handover> successor = std::make_shared<handover>();

private:
  std::shared_ptr<slot_pool> own_pool_;

  std::vector<kept_attempt> kept_;

  std::vector<kept_attempt> own_kept_;
};

} // namespace coppice
