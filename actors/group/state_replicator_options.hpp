// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/messages.hpp"
#include "files/chunks/manager_chunks.hpp"
#include "runtime/group_name.hpp"
#include "runtime/health/disk_watch.hpp"
#include "runtime/health/node_troubles.hpp"
#include "storage/consensus/replica.hpp"
#include "storage/tables/formats.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace coppice {

/// Start options of the STATE_REPLICATOR.
struct state_replicator_options {
  /// Name of the group.
  std::string group = shard_group(0);
  replica_options raft;
  /// In the cluster group: minimum number of shards.
  uint32_t shards = 0;
  /// Name of this manager.
  std::string node;
  /// In the cluster group: the managers in the config file. In a shard: all
  /// managers, until a `cluster_facts` arrives.
  std::vector<proto::ManagerRow> managers;
  /// See `node_config::cluster_section`.
  bool has_saved_managers = false;
  /// In a shard: the table format of the cluster group, until a `cluster_facts`
  /// arrives.
  uint32_t format = tables_format;
  /// In the cluster group: returns the newest format that it may adopt.
  std::function<uint32_t()> newest_format = [] { return tables_format; };
  /// How long all managers must support a newer format before an existing
  /// cluster adopts it. Until then, the cluster can be downgraded.
  std::chrono::milliseconds upgrade_after{0};
  /// Interval at which the membership is reconciled.
  std::chrono::milliseconds review{500};
  /// Folder of the group. Its disk is watched; copies of the tables, and tables
  /// from a leader, are stored there.
  std::filesystem::path dir;
  /// Minimum free disk space; below it, changes that add data are refused.
  uint64_t reserve_bytes = uint64_t{1} << 30;
  /// Known problems of this node, such as what fills the disk.
  std::shared_ptr<node_troubles> troubles = std::make_shared<node_troubles>();
  std::shared_ptr<disk_watch> disk = std::make_shared<disk_watch>();
  /// Makes `raft.had_log` true for all later starts.
  std::function<result<>()> record_log = [] { return ok(); };
  /// The DIRECTORY, to fetch damaged chunks again; invalid in tests.
  api_actor front;

  manager_chunks_ptr chunks;
  /// Interval between checks of timers and of the age of unflushed tables.
  std::chrono::milliseconds tick{25};
  /// Replaces `tick` while this replica is the leader and the only member.
  std::chrono::milliseconds resting_tick = tick;
  /// Maximum total size of waiting proposals; more are refused.
  size_t max_waiting_bytes = size_t{64} << 20;
  /// Approximate size of the entries that commands are packed into.
  size_t pack_bytes = size_t{192} << 10;
  /// Minimum number of entries to trim from the log at once.
  uint64_t trim_step = 1'024;
  /// Maximum size of a message between replicas; larger ones are sent in parts.
  size_t max_part_bytes = size_t{256} << 10;
  /// Maximum size of a whole message; larger ones are refused.
  size_t max_message_bytes = size_t{64} << 20;
  /// How long an unused snapshot of the tables is kept. For a snapshot that
  /// members fetch, the log keeps the entries after it just as long.
  std::chrono::milliseconds copy_kept{30'000};
  /// Timeout after which the first part of the leader's snapshot is requested
  /// again.
  std::chrono::milliseconds part_patience{200};
  /// The same timeout for the later parts, which are large.
  std::chrono::milliseconds later_part_patience{5'000};
  /// Whether each snapshot is written in a dedicated thread. Tests use the
  /// shared threads.
  bool threads = true;
  /// Backoff after writing a snapshot has failed, whether this replica's or one
  /// from the leader. Other replicas request or offer snapshots several times a
  /// second.
  std::chrono::milliseconds refused_pause{5'000};
};

/// Reports that a replica is damaged and has stopped: in the log, in `coppice
/// status`, and to the node's `disk_watch`.
void report_damage(const state_replicator_options& x, const error& why);

} // namespace coppice
