// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/own_cluster.hpp"

#include "actors/directory/directory.hpp"
#include "actors/group/manager.hpp"
#include "actors/node/node_manager.hpp"
#include "actors/node/node_settings.hpp"
#include "actors/worker/worker.hpp"
#include "config/node/data_folder.hpp"
#include "runtime/error.hpp"
#include "runtime/os/log.hpp"
#include "storage/tables/formats.hpp"

#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>

#include <algorithm>
#include <system_error>
#include <utility>

namespace coppice {

namespace {

constexpr auto folder_name = "own";

/// Has room for the largest definition that any manager accepts, whatever
/// `task.max_payload` is here, and for the events that come with it.
constexpr size_t max_own_entry_bytes = size_t{32} << 20;

/// Returns the configuration of a cluster that consists of this node alone.
node_config alone(node_config x) {
  x.cluster.name += " of node " + x.node.id;
  x.cluster.managers.clear();
  x.cluster.has_saved_managers = false;
  x.cluster.shards = 1;
  x.services.clear();
  x.regeneration.automatic = false;
  x.data.dir /= folder_name;
  return x;
}

/// Empties a folder that was copied from a node with another name.
bool set_aside(const std::filesystem::path& dir, uint64_t incarnation) {
  auto to = dir.string() + '.' + std::to_string(incarnation);
  log::warn("{} contains the runs of a node with another name; the folder is "
            "moved to {}",
            dir.string(), to);
  std::error_code err;
  std::filesystem::rename(dir, to, err);
  return !err && std::filesystem::create_directory(dir, err);
}

result<api_actor> start(caf::actor_system& sys, own_cluster_options options) {
  auto config = alone(std::move(options.config));
  std::error_code err;
  std::filesystem::create_directories(config.data.dir, err);
  if (err)
    return error{ec::system_failure,
                 config.data.dir.string() + ": " + err.message()};
  auto prepared = prepare_manager(config, options.incarnation, true);
  if (!prepared && prepared.error().code == ec::conflict
      && set_aside(config.data.dir, options.incarnation))
    prepared = prepare_manager(config, options.incarnation, true);
  if (!prepared)
    return prepared.error();
  if (auto why = prepared.value().damage())
    return *why;
  directory_options front;
  front.node = config.node.id;
  front.cluster = config.cluster.name;
  front.stop = [] { /* Only the real one stops a node. */ };
  front.troubles = options.troubles;
  front.keeps_files = false;
  auto face = sys.spawn(directory, std::move(front));
  auto& [part, opened] = prepared.value();
  part.groups.replicate.troubles = options.troubles;
  // The node can be downgraded for as long as the real cluster can.
  part.groups.replicate.newest_format = [board = options.board] {
    return std::max(oldest_served_format, board->format());
  };
  // The real cluster has waited already, and its triggers may need the format.
  part.groups.replicate.upgrade_after = {};
  auto& raft = part.groups.replicate.raft;
  raft.max_entry_bytes = max_own_entry_bytes;
  raft.max_inflight_bytes = raft.max_inflight_entries * max_own_entry_bytes;
  part.groups.follow.history.keeps_results = false;
  part.groups.start.place = [board = options.board] { return board->look(); };
  part.groups.start.cluster = options.cluster;
  auto boss = sys.spawn(manager, std::move(part),
                        group_contacts{face, {}, {}, {}}, std::move(opened));
  auto runs = executor_options_of(config, options.incarnation);
  runs.kinds = std::move(options.kinds);
  options.equip(runs);
  runs.finder = caf::actor_cast<manager_finder>(face);
  auto hands = sys.spawn(worker_node, std::move(runs));
  options.hang("own_directory", caf::actor_cast<caf::actor>(face), false);
  options.hang("own_manager", caf::actor_cast<caf::actor>(boss), true);
  options.hang("own_worker", caf::actor_cast<caf::actor>(hands), true);
  return api_actor{face};
}

} // namespace

bool has_own_cluster(const node_config& x) {
  std::error_code ignored;
  return std::filesystem::exists(x.data.dir / folder_name / groups_folder_name,
                                 ignored);
}

api_actor start_own_cluster(caf::actor_system& sys,
                            own_cluster_options options) {
  auto node = options.config.node.id;
  log::info(
    "node {} starts a private one-node cluster, to start triggers locally",
    node);
  auto started = start(sys, std::move(options));
  if (started)
    return started.value();
  log::error("node {} cannot start triggers locally: {}", node,
             started.error().message);
  return {};
}

} // namespace coppice
