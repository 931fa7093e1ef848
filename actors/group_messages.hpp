// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/atoms.hpp"
#include "actors/messages.hpp"
#include "runtime/share/product_limits.hpp"
#include "runtime/task/task_id.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/atom.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

// Messages within one process about the leaders and members of groups.

namespace coppice {

/// Tells the STATE_REPLICATOR that the replica of another member can be reached
/// or, if the handle is invalid, that it cannot.
struct peer_link_state {
  uint64_t member = 0;
  peer_actor replica;
  /// Newest table format that the member's manager supports.
  uint32_t format = 0;
  /// See `disk_watch`.
  bool is_fit = true;
};

/// From PEER_LINKS to GROUP: another manager says that it leads the group.
struct lead_claim {
  uint64_t term = 0;
  uint64_t leader = 0;
};

/// From the STATE_REPLICATOR: the leader of its group.
struct lead_change {
  uint64_t term = 0;
  uint64_t leader = 0; ///< Member number; 0 if unknown.
  /// Whether this member leads and its tables have all acknowledged changes.
  bool ready = false;
  /// Whether the group has no other member, so that nobody else can lead.
  bool alone = false;
  std::string group{};

  friend bool operator==(const lead_change&, const lead_change&) = default;
};

/// Members of a group and, for the cluster group, facts about the cluster.
struct group_roster {
  std::string group;
  /// All members, voting or not.
  std::vector<uint64_t> members;
  /// Whether this manager votes.
  bool votes = false;
  /// Managers in the config file and those known to the cluster group. Removed
  /// ones are included and marked.
  std::vector<proto::ManagerRow> managers;
  /// Set only for the cluster group.
  std::vector<proto::ShardRow> shards;
  /// Format of the group's tables.
  uint32_t format = 0;
  /// The members that vote.
  std::vector<uint64_t> voters{};
  /// Founders of the group "files"; set only for the cluster group.
  std::optional<proto::ShardRow> files{};
  /// False if the tables are damaged: only the members are certain then.
  bool is_complete = true;
  /// Set only for the cluster group.
  limits_by_product limits{};
  /// The last log entry that the tables reflect; set only for the cluster
  /// group.
  uint64_t applied = 0;
};

/// Facts from the cluster group for the actors of a shard.
struct cluster_facts {
  std::vector<proto::ManagerRow> managers;
  /// Number of shards.
  uint32_t shards = 1;
  /// Format of the cluster group's tables, which shards follow.
  uint32_t format = 0;
  limits_by_product limits{};
};

/// Listener for the leader and the members of a group: told at first, and
/// whenever they change. GROUP is one, and passes the news on to all others.
using lead_listener
  = caf::typed_actor<caf::reacts_to<lead_change>, caf::reacts_to<group_roster>>;

/// Tells PEER_LINKS which replica this manager has of a group.
struct own_replica {
  std::string group;
  /// Invalid, like the next one, if its log is damaged.
  peer_actor replica;
  /// Actor that is told of the other managers' replicas.
  caf::typed_actor<caf::reacts_to<peer_link_state>> replicator;
  /// See `lineage_of`; `nullopt` while the group has no state.
  std::optional<uint64_t> lineage{};
  caf::typed_actor<caf::reacts_to<lead_claim>> claims{};
};

/// From PEER_LINKS: member numbers of the other managers that are connected,
/// and fit to lead.
struct reachable_members {
  std::vector<uint64_t> ids;
};

/// From PEER_LINKS: how a manager without a log must begin.
struct founding {
  /// Members of the new cluster. Empty if there is a cluster already, which
  /// must take this manager in.
  std::vector<uint64_t> voters;
};

/// From PEER_LINKS to the DIRECTORY: the other manager that leads a group.
struct leader_address {
  std::string group;
  std::string node; ///< Empty if unknown.
  std::string address;
  directory_actor directory;
  /// Number of managers, and how many of them are connected, both including
  /// this one; 0 if unknown.
  size_t managers = 0;
  size_t connected = 0;
  /// Managers that are missing for the first start; empty once that is over.
  std::string awaited{};
  /// See `explain_lost_data`; set only for the cluster group.
  std::string lost_data{};

  /// The connected managers, by member number; set only for the group "files".
  std::map<uint64_t, directory_actor> peers{};

  friend bool operator==(const leader_address&, const leader_address&)
    = default;
};

/// Finds managers for the parts of a node. On a manager this is the DIRECTORY,
/// elsewhere WORKER_LINK.
using manager_finder = caf::typed_actor<
  // Returns the leader of a group, as far as it is known. Callers that ask
  // again get other managers, too. Without a group any manager will do,
  // preferably the nearest.
  caf::replies_to<caf::connect_atom, std::string>::with<directory_actor>>;

/// Last resort: a `manager_finder` has deadlines of its own.
inline constexpr auto find_timeout = std::chrono::seconds{60};

/// Listener for the other managers that lead groups.
using leader_listener = directory_actor::extend<caf::reacts_to<leader_address>>;

/// From the STATE_REPLICATOR of the leader: runs of flows that may need a
/// decision, each with the sequence number of the job that has ended, or 0.
struct run_news {
  std::vector<std::pair<task_id, uint64_t>> items;
  /// The updates that name pieces.
  std::vector<proto::RunNews> pieces{};
};

/// Listener for such runs.
using run_listener = caf::typed_actor<caf::reacts_to<run_news>>;

/// The STATE_REPLICATOR of one group: the replicated log and the tables behind
/// it.
using state_replicator_actor
  = peer_actor::extend<caf::reacts_to<peer_link_state>,
                       // Replaces the listener.
                       caf::reacts_to<lead_listener>,
                       // Same for runs; sends an empty `run_news` at once.
                       caf::reacts_to<run_listener>,
                       caf::reacts_to<cluster_facts>,
                       // Transfers leadership to this member, if it votes.
                       caf::reacts_to<atom::transfer, uint64_t>,
                       // Proposes a command. The answer means: durable on a
                       // quorum and applied; with `error`: refused without
                       // effect. After a CAF error, nobody knows.
                       caf::replies_to<proto::Command>::with<proto::Outcome>,
                       // Answered once this member has proved that it still
                       // leads: its tables have all changes acknowledged before
                       // the request. With `error` if it does not lead, or has
                       // lost its leadership.
                       caf::replies_to<atom::barrier>::with<proto::Outcome>,
                       // Managers, leader changes, backups and stale reads.
                       caf::replies_to<proto::Request>::with<proto::Reply>>;

/// Proposes commands.
using proposer_actor
  = caf::typed_actor<caf::replies_to<proto::Command>::with<proto::Outcome>>;

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::leader_address)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::own_replica)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::founding)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::peer_link_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::lead_change)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::lead_claim)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::lead_listener)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::group_roster)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::cluster_facts)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::reachable_members)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::run_news)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::run_listener)
