// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/group/group.hpp"
#include "actors/group/group_storage.hpp"
#include "actors/group_messages.hpp"
#include "actors/node_news.hpp"
#include "actors/observed.hpp"
#include "storage/check/scrubber.hpp"

#include <caf/actor_clock.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// MANAGER: a manager's part in all groups.
using manager_actor = lead_listener::extend<
  // Hands over leadership of each group that another reachable manager may
  // lead, and returns the number of these groups.
  caf::replies_to<atom::transfer>::with<uint32_t>,
  // Returns the number of groups in which this manager has no vote yet, or an
  // error until all groups have reported.
  caf::replies_to<atom::vote>::with<uint32_t>,
  // Managers about to restart for a regeneration get no leadership.
  caf::reacts_to<node_news>>;

/// MANAGER with its timer.
using manager_impl
  = manager_actor::extend<caf::reacts_to<atom::tick>,
                          // Answers for its part of the supervision tree.
                          caf::replies_to<proto::Request>::with<proto::Reply>>;

/// Start options of MANAGER.
struct manager_options {
  /// Options of every group; what differs between groups is filled in.
  group_options groups;
  /// Member number of this manager.
  uint64_t member = 0;
  /// The data folder.
  std::filesystem::path dir;
  storage_options storage;
  std::shared_ptr<scrubber> checks;
  /// Interval between checks whether another manager should lead a group.
  std::chrono::milliseconds balance{1'000};
  /// How long this manager leads a group before it hands it over for balance:
  /// after a failure there is enough else to do.
  std::chrono::milliseconds settled{5'000};
};

/// The members that found each group.
using group_founders = std::map<std::string, std::vector<uint64_t>>;

/// Storage that is open already, by group.
using opened_groups = std::map<std::string, group_storage>;

/// Opens the storage of the cluster group and of all others that this manager
/// knows, so that damage is found before anything runs.
/// @param dir The data folder.
result<opened_groups> open_groups(const std::filesystem::path& dir,
                                  const storage_options& options);

/// The state of MANAGER: it starts the cluster group, and each shard as soon as
/// the cluster group knows it.
struct manager_state {
  // -- member types -----------------------------------------------------------

  struct member_of {
    group_actor handle;
    /// Unix time in milliseconds.
    int64_t since_ms = 0;
    std::vector<uint64_t> members;
    /// Unset until the group has reported it.
    std::optional<bool> votes;
    lead_change lead;
    /// When this manager began to lead; unset if it does not.
    std::optional<caf::actor_clock::time_point> since;
    /// Time of the last handover.
    std::optional<caf::actor_clock::time_point> handed;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit manager_state(manager_impl::pointer selfptr) : self(selfptr) {}

  // -- initialization ---------------------------------------------------------

  void init(manager_options xs, group_contacts ys, opened_groups zs);

  // -- handlers ---------------------------------------------------------------

  void on_roster(const group_roster& x);

  void on_lead(const lead_change& x);

  void on_tick();

  caf::result<uint32_t> on_hand_over();

  caf::result<uint32_t> on_vote() const;

  void on_nodes(const node_news& x);

  caf::result<proto::Reply> on_request(const proto::Request& x);

  void on_exit(const caf::exit_msg& x);

  void on_down(const caf::down_msg& x);

  // -- parts of the handlers --------------------------------------------------

  /// Starts a group that does not run yet.
  /// @param founders Members that found the group if there is no log. If this
  ///                 manager is not among them, it waits to be taken in.
  void start(const std::string& group, const std::vector<uint64_t>& founders);

  /// Starts the groups that do not run yet.
  void start_others(const group_founders& xs);

  /// Returns why this manager could not replace its groups, if so.
  std::string obstacle() const;

  /// Deletes the groups that were set aside, once it votes in the new ones.
  void look_after_set_aside();

  /// Returns the managers that may lead a group instead of this one.
  std::vector<uint64_t> heirs(const member_of& part,
                              const std::vector<uint64_t>& reachable) const;

  void balance(const std::vector<uint64_t>& reachable);

  /// @returns Number of groups that another manager may lead.
  uint32_t hand_over(const std::vector<uint64_t>& reachable);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "manager";

  manager_impl::pointer self;

  manager_options options;

  group_contacts contacts;

  /// Storage of groups that have not been started.
  opened_groups opened;

  std::map<std::string, member_of> parts; ///< By group.

  cluster_facts facts;

  /// The groups that were set aside, until it has caught up.
  std::optional<std::set<std::string>> set_aside;

  /// Tags of managers about to restart for a regeneration; see `tag_of`.
  std::set<uint32_t> closing;

  /// Number of handovers, which selects another successor each time.
  size_t handed_over = 0;

  bool stopping = false;

  caf::error stop_reason;
};

/// Takes part in all groups. Runs until it is told to exit and all groups have
/// ended, or until one of them ends by itself.
/// @param self The actor itself.
/// @param options Facts about this manager.
/// @param contacts Actors that the groups inform; MANAGER is the observer.
/// @param opened Storage of the cluster group and of the shards that it knows.
manager_impl::behavior_type
manager(observed_pointer<manager_impl, manager_state> self,
        manager_options options, group_contacts contacts, opened_groups opened);

} // namespace coppice
