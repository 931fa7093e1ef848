// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/group_messages.hpp"
#include "actors/observed.hpp"
#include "config/node/node_config.hpp"
#include "files/chunks/manager_chunks.hpp"
#include "runtime/health/disk_watch.hpp"

#include <caf/io/middleman_actor.hpp>
#include <caf/response_promise.hpp>
#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// PEER_LINKS: connects a manager to the others.
using peer_links_actor = manager_finder::extend<
  // Introduces another manager; see `directory_actor`.
  caf::replies_to<proto::ManagerHello, caf::strong_actor_ptr,
                  peer_actors>::with<proto::ManagerHello, peer_actors>,
  // Adds a replica of this manager.
  caf::reacts_to<own_replica>,
  // Members of a group, as this manager's replica knows them.
  caf::reacts_to<group_roster>,
  // Leader of a group, as this manager's replica knows it.
  caf::reacts_to<lead_change>,
  // Returns the members that can be reached.
  caf::replies_to<atom::reachable>::with<reachable_members>,
  // Answered once it is clear how a manager without a log must begin.
  caf::replies_to<atom::found>::with<founding>>;

/// PEER_LINKS with its internal messages.
using peer_links_impl
  = peer_links_actor::extend<caf::reacts_to<atom::dial, std::string>,
                             caf::reacts_to<atom::tick>>;

/// Start options of PEER_LINKS.
struct peer_links_options {
  /// Name of this manager.
  std::string node;
  /// `cluster.name`.
  std::string cluster;
  uint64_t member = 0;
  uint64_t incarnation = 0;
  /// Whether this manager lacks a log of the cluster group.
  bool blank = false;
  /// Members that founded the cluster, if the log still begins there.
  std::vector<uint64_t> founders;
  /// All managers, including this one.
  std::vector<node_config::manager_address> managers;
  std::shared_ptr<const disk_watch> disk = std::make_shared<disk_watch>();

  manager_chunks_ptr chunks;
  /// Creates a middleman that dials one peer; see `net::spawn_middleman`.
  std::function<caf::io::middleman_actor()> make_dialler;
  /// Deadline for dialling, handshake included.
  std::chrono::milliseconds patience{3'000};
  /// Interval between introductions. They repeat all facts, because a peer may
  /// have missed a change while a message was on its way.
  std::chrono::milliseconds refresh{500};
  /// Pause after a failed attempt to connect.
  std::chrono::milliseconds retry{200};
  /// Pause after a refusal.
  std::chrono::milliseconds retry_refused{5'000};
};

/// The state of PEER_LINKS. Of two managers, the one with the lower name dials,
/// because two connections between the same nodes would disturb each other.
/// Only a manager that nobody has dialled since its start also tries the
/// others: it may have been replaced, and would never learn that.
struct peer_links_state {
  // -- member types -----------------------------------------------------------

  struct peer {
    host_port address;
    /// Set only if this manager dials, or has done so.
    caf::io::middleman_actor middleman;
    /// Last introduction of the peer; `nullopt` while it is not connected.
    std::optional<proto::ManagerHello> hello;
    directory_actor directory;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit peer_links_state(peer_links_impl::pointer selfptr) : self(selfptr) {}

  void init(peer_links_options xs, leader_listener here);

  // -- handlers ---------------------------------------------------------------

  caf::result<proto::ManagerHello, peer_actors>
  on_hello(const proto::ManagerHello& x, const caf::strong_actor_ptr& from,
           const peer_actors& replicas);

  void on_dial(const std::string& name);

  void on_tick();

  void on_replica(own_replica& x);

  void on_roster(group_roster& x);

  void on_lead(const lead_change& x);

  /// Returns the DIRECTORY of a group's leader, as far as it is known. Callers
  /// that ask again get those of the other managers in turn.
  caf::result<directory_actor> on_connect(const std::string& group);

  caf::result<founding> on_found();

  reachable_members on_reachable() const;

  void on_down(const caf::down_msg& x);

  // -- parts of the handlers --------------------------------------------------

  /// Returns the lineage of this manager's state, if it has one.
  std::optional<uint64_t> lineage() const;

  proto::ManagerHello introduction() const;

  /// Returns the introductions of the peers that are connected.
  std::vector<proto::ManagerHello> hellos() const;

  /// Records a peer's introduction, or returns why the peer is refused.
  std::optional<error> learn(const proto::ManagerHello& x,
                             const directory_actor& from,
                             const peer_actors& replicas);

  /// Connects to the managers that only a peer lists. One of them may lead, and
  /// so be the only source of the tables.
  void learn_managers(const proto::ManagerHello& x);

  /// Tells this manager's replicas about those of the peer, group by group.
  void link_replicas(const proto::ManagerHello& x, const peer_actors& theirs);

  /// Tells the groups about leaders that their replicas do not know, because
  /// they have stopped or wait for the disk.
  void pass_claims(const proto::ManagerHello& x);

  /// Returns whether the manager *name* is a member of any group.
  bool is_member(const std::string& name) const;

  /// Returns whether the manager *name* is marked as removed in the newest
  /// tables among this manager's and those of its peers. Older tables may have
  /// a removal that was undone.
  bool is_removed(const std::string& name) const;

  /// Adds the manager *name* and keeps connected to it.
  void add_peer(const std::string& name, const host_port& address);

  /// Forgets the manager *name*, which was removed.
  void drop_peer(const std::string& name);

  /// Records that *x* cannot be reached, and tells the replicas.
  void disconnect(peer& x);

  void introduce_to_all();

  /// Disconnects from *name* after a refusal by or of *from*, and dials it
  /// again later.
  void refused(const std::string& name, const directory_actor& from,
               const error& why);

  /// Logs a refusal, after *prefix*. One that is about the succession or the
  /// version of a manager is logged once.
  void log_refusal(const std::string& prefix, const error& why);

  void introduce(const std::string& name, const directory_actor& to);

  void dial_later(const std::string& name, std::chrono::milliseconds pause);

  /// Answers how a manager without a log must begin, once that is clear.
  void try_found();

  /// Tells the DIRECTORY which managers the first start lacks, if that changed.
  /// @param waits Whether the first start is still waiting.
  void tell_awaited(bool waits);

  /// Updates `lost_data`, and logs a loss that is news.
  void look_for_lost_data();

  /// Records what the connected managers have said about their chunk files.
  void share_chunk_news() const;

  /// Tells the DIRECTORY which managers lead, if that has changed.
  void tell_leaders();

  /// Returns this manager's replicas, in the order of their groups.
  peer_actors own() const;

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "peer_links";

  peer_links_impl::pointer self;

  peer_links_options options;

  /// DIRECTORY of this manager.
  leader_listener directory;

  std::map<std::string, own_replica> replicas; ///< By group.

  std::map<std::string, peer> peers; ///< By name; without this manager.

  std::vector<proto::ManagerRow> managers;

  /// The last log entry that `managers` reflects.
  uint64_t managers_index = 0;

  /// Table format of the cluster group; managers must know it to connect.
  uint32_t format = 0;

  std::map<std::string, std::vector<uint64_t>> members; ///< By group.

  /// Members that vote in the cluster group.
  std::vector<uint64_t> voters;

  /// See `explain_lost_data`.
  std::string lost_data;

  /// All middlemen, which must end with this actor.
  std::shared_ptr<std::vector<caf::io::middleman_actor>> middlemen
    = std::make_shared<std::vector<caf::io::middleman_actor>>();

  std::map<std::string, lead_change> leads; ///< By group.

  /// Number of lookups of a group's leader since the last news about it.
  std::map<std::string, size_t> turns;

  /// Last news that the DIRECTORY got, by group.
  std::map<std::string, leader_address> told;

  std::vector<caf::typed_response_promise<founding>> waiting;

  /// Whether any manager has been connected since the start.
  bool has_met_peer = false;

  std::set<std::string> logged_refusals;
};

/// Connects a manager to the others, introduces them to each other, and
/// reconnects when a connection is lost.
/// @param self The actor itself.
/// @param options Facts about this manager and the others.
/// @param directory The DIRECTORY of this manager.
peer_links_impl::behavior_type
peer_links(observed_pointer<peer_links_impl, peer_links_state> self,
           peer_links_options options, leader_listener directory);

} // namespace coppice
