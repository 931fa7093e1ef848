// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/directory/lead_info.hpp"
#include "actors/files/file_desk.hpp"
#include "actors/group/state_replicator.hpp"
#include "actors/health/information_centre.hpp"
#include "actors/health/regenerator.hpp"
#include "actors/links/peer_links.hpp"
#include "actors/observed.hpp"
#include "actors/services/service_placer.hpp"
#include "actors/services/service_store.hpp"
#include "actors/supervise/tree_report.hpp"
#include "actors/tasks/client_desk.hpp"
#include "actors/tasks/flow_scheduler.hpp"
#include "actors/tasks/job_scheduler.hpp"
#include "actors/tasks/task_tracker.hpp"
#include "actors/triggers/trigger_scheduler.hpp"
#include "runtime/supervise/restart_policy.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// GROUP: a manager's part in one replicated group.
using group_actor
  = lead_listener::extend<caf::reacts_to<cluster_facts>,
                          caf::reacts_to<atom::transfer, uint64_t>>;

/// GROUP with its internal messages.
using group_impl
  = group_actor::extend<caf::reacts_to<atom::retire, uint64_t>,
                        caf::reacts_to<atom::overdue, uint64_t>,
                        caf::reacts_to<atom::reopen>,
                        caf::reacts_to<lead_claim>,
                        // Answers for its part of the supervision tree.
                        caf::replies_to<proto::Request>::with<proto::Reply>>;

/// Start options of GROUP.
struct group_options {
  state_replicator_options replicate;
  job_scheduler_options accept;
  task_tracker_options follow;
  information_centre_options observe;
  service_placer_options place;
  regenerator_options regenerate;
  trigger_scheduler_options start;
  file_options files;
  /// How long the children of a former leader stay alive, to answer requests
  /// that they have received already.
  std::chrono::milliseconds grace{200};
  /// How long they may then take to end. One that takes longer holds the tables
  /// and cannot be ended by force, so the process must restart.
  std::chrono::seconds end_timeout{30};
  /// Tolerated failures of the children of a leader.
  supervision_limits borne{restart_strategy::one_for_all, 5,
                           std::chrono::seconds{60}};
  /// Opens the tables again after they have been replaced.
  std::function<result<std::shared_ptr<tables>>()> reopen;
  /// Whether the replicator and the INFORMATION_CENTRE get their own threads.
  bool threads = true;
};

/// Actors that GROUP talks to.
struct group_contacts {
  /// Is told who answers for the group, and forwards requests to other groups.
  local_directory_actor directory;
  /// Invalid if this is the only manager.
  peer_links_actor links;
  /// Invalid in tests.
  lead_listener observer;
  /// STATE_MONITOR of this node; invalid in tests and in a node's own cluster.
  local_state_monitor_actor monitor;
};

/// The state of GROUP: its replicator, and, while this manager leads, the
/// actors that only a leader has.
struct group_state {
  // -- member types -----------------------------------------------------------

  /// The failed checks that have stopped the replica.
  struct replica_stops {
    uint32_t count = 0;
    std::string why;                      ///< Of the last one.
    std::chrono::milliseconds rest{0};    ///< Pause after the last one.
    caf::actor_clock::time_point started; ///< Last start of the replica.
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit group_state(group_impl::pointer selfptr) : self(selfptr) {}

  /// Kills the children that are left. They are monitored and not linked,
  /// because a link would pass the kill of a child on to this actor.
  ~group_state();

  // -- initialization ---------------------------------------------------------

  void init(group_options xs, group_contacts ys, std::shared_ptr<log_store> log,
            std::shared_ptr<tables> db);

  // -- handlers ---------------------------------------------------------------

  void on_lead(const lead_change& x);

  /// Believes another manager, if the replica here cannot know better.
  void on_claim(const lead_claim& x);

  void on_roster(group_roster& x);

  void on_facts(cluster_facts& x);

  void on_retire(uint64_t number);

  /// Ends this actor if a child of that retirement is still alive.
  void on_overdue(uint64_t number);

  void on_exit(const caf::exit_msg& x);

  void on_down(const caf::down_msg& x);

  // -- handlers and parts: supervision (group_tree.cpp) -----------------------

  caf::result<proto::Reply> on_request(const proto::Request& x);

  /// Handles the failure of a leader's child: restarts all children, or gives
  /// up after too many failures.
  void on_lead_failure(const std::string& child, const caf::error& why);

  /// Replaces all children of the leader.
  proto::Reply restart_lead();

  /// Stops the replica, which then restarts as after a failure.
  proto::Reply restart_replica();

  /// Resumes leadership, once all former children have ended and the tables
  /// have their last proposals.
  void resume_lead();

  // -- handlers and parts: the replica (group_replica.cpp) --------------------

  void start_replicator();

  /// Goes on without a replica, only to pass requests to the leader.
  void go_without_replica();

  void tell_links();

  /// Returns the lineage of the tables, if they have a state.
  std::optional<uint64_t> lineage() const;

  /// Drops the tables of a replica that has ended, and starts another one: at
  /// once if it was superseded, after a pause if it failed a check, and
  /// never if its log is damaged.
  void replace_replica(const caf::error& why);

  void on_reopen();

  // -- parts of the handlers --------------------------------------------------

  bool is_cluster() const {
    return options.replicate.group == cluster_group;
  }

  void tell_directory();

  void begin_to_lead();

  void cease_to_lead();

  /// Ends the children of a leader, but not this actor with them.
  void stop(uint64_t retirement, const lead_info& x, const caf::error& why);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "group";

  group_impl::pointer self;

  group_options options;

  group_contacts contacts;

  std::shared_ptr<log_store> log_disk;

  std::shared_ptr<tables> store;

  state_replicator_actor replicator;

  lead_info lead;

  /// Latest facts from the cluster group; set only for a shard.
  std::optional<cluster_facts> facts;

  /// Term in which this manager leads; 0 if it does not.
  uint64_t term = 0;

  /// Newest term of a `lead_claim`. The replica's news from before is stale.
  uint64_t claimed_term = 0;

  /// Last term in which this manager led.
  uint64_t led_term = 0;

  /// Former children that still answer requests, by retirement number.
  std::map<uint64_t, lead_info> retired;

  uint64_t retirements = 0;

  bool stopping = false;

  /// Judges failures of the children of a leader.
  std::optional<restart_policy> policy;

  /// Last leadership news from the replicator.
  lead_change newest;

  /// Former children that were told to end but are still alive, with their
  /// retirement number.
  std::map<caf::actor_addr, uint64_t> ending;

  /// Term in which leadership will be resumed; 0 if none.
  uint64_t resume_term = 0;

  replica_stops stops;

  // -- for the tree -----------------------------------------------------------

  int64_t replicator_since_ms = 0;

  int64_t lead_since_ms = 0;

  uint32_t lead_restarts = 0;

  /// The last failure of each of the leader's children, by name.
  std::map<std::string, std::string> last_failures;

  /// The replaced tables. New ones can be opened only when nobody holds these.
  std::weak_ptr<tables> former_store;
};

/// Returns the children of a leader. They are restarted together, because they
/// hold each other's handles and parts of one state.
std::vector<std::pair<std::string, caf::actor>> children_of(const lead_info& x);

/// Runs this manager's part in a group. If a child of the leader fails, all are
/// restarted on the same tables, and holders of their handles look again, as
/// after a change of leader. Ends if they fail too often. Also ends with the
/// replicator, whose last writes are in doubt until the process starts and
/// reads them again, except when its tables were replaced. Failed checks and
/// kills never end it: they stop the replica for a while.
/// @param self The actor itself.
/// @param options Limits and intervals of all children.
/// @param contacts Actors to inform.
/// @param log The durable log of the group; null if it is damaged.
/// @param store The tables behind the log.
group_impl::behavior_type group(observed_pointer<group_impl, group_state> self,
                                group_options options, group_contacts contacts,
                                std::shared_ptr<log_store> log,
                                std::shared_ptr<tables> store);

} // namespace coppice
