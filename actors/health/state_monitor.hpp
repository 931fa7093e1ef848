// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/atoms.hpp"
#include "actors/current_actor.hpp"
#include "actors/group_messages.hpp"
#include "actors/health/health_messages.hpp"
#include "actors/observed.hpp"
#include "runtime/health/changes_parts.hpp"
#include "runtime/health/disk_watch.hpp"
#include "runtime/health/health_limits.hpp"
#include "runtime/health/known_cluster.hpp"
#include "runtime/health/node_cache.hpp"
#include "runtime/health/node_troubles.hpp"
#include "runtime/worker/search_pauses.hpp"
#include "storage/local/cluster_view.hpp"

#include <caf/actor_clock.hpp>
#include <caf/response_promise.hpp>
#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

namespace coppice {

/// To STATE_MONITOR, once the node serves: how the node describes itself, and
/// where it finds managers.
struct node_place {
  proto::NodeCard card;
  manager_finder finder;
};

/// The STATE_MONITOR with its messages to itself.
using state_monitor_impl = local_state_monitor_actor::extend<
  caf::reacts_to<node_place>, caf::reacts_to<caf::connect_atom, uint64_t>,
  caf::reacts_to<atom::tick, uint64_t>, caf::reacts_to<atom::retire>>;

/// STATE_MONITOR as seen by the code that starts the node.
using node_monitor_actor
  = local_state_monitor_actor::extend<caf::reacts_to<node_place>>;

/// Saves a view where it outlives the node, in a thread of its own.
using view_saver = caf::typed_actor<caf::reacts_to<saved_view>>;

/// Start options of STATE_MONITOR.
struct state_monitor_options {
  std::string cluster = "coppice";
  worker_key start;
  cache_limits cache;
  /// Limits until an INFORMATION_CENTRE names others.
  health_limits limits;
  std::shared_ptr<const disk_watch> disk = std::make_shared<disk_watch>();
  /// View that an earlier start of this node saved.
  saved_view saved;
  /// May be invalid.
  current_actor<view_saver> saver;
  /// Interval between saves while nothing changes.
  std::chrono::milliseconds save_interval{10'000};
  /// First and longest pause between failed tries to register; it doubles.
  std::chrono::milliseconds backoff_min{20};
  std::chrono::milliseconds backoff_max{1'000};
  /// Pause after a refusal.
  std::chrono::milliseconds refused_pause{2'000};
  /// How long a manager may take to register this node, but at most half the
  /// limit: waiting for one that hangs must not use up the time in which its
  /// successor expects a keep-alive.
  std::chrono::milliseconds answer_timeout{5'000};
  /// Returns what is wrong with this node, one sentence each.
  std::function<std::vector<std::string>()> find_troubles
    = [] { return std::vector<std::string>{}; };
  /// Its latest result, for other parts of this node.
  std::shared_ptr<node_troubles> troubles = std::make_shared<node_troubles>();
  /// Returns the space on the disk of this node, if that can be found out.
  std::function<std::optional<proto::DiskSpace>()> measure_disk
    = [] { return std::optional<proto::DiskSpace>{}; };

  /// Returns what a worker has and uses; empty on other nodes.
  std::function<proto::NodeResources()> measure_resources;
  /// How long it may take to record that the node leaves.
  std::chrono::milliseconds leave_timeout{1'000};
  /// Called when the cluster accepts this start of the node.
  std::function<void()> registered = [] {};
  /// Called when this start of the node is over because a later one registered.
  std::function<void()> over = [] {};
  /// Stops this node for good.
  std::function<void()> stop = [] {};
  /// Called about once a second.
  std::function<void()> check_leaving = [] {};
  /// Supervisor of the parts of this node; invalid in tests.
  api_actor parts{};
  /// Reads the output of services; invalid unless this node is a worker.
  current_actor<api_actor> service_logs{};

  /// Returns what forwards the ports of services; invalid if there is none.
  std::function<api_actor()> attach_host = [] { return api_actor{}; };
  /// Returns an actor that lists and removes environments; may be null.
  std::function<api_actor()> environments;
  /// Returns the actor that answers for the runs that this node starts by
  /// itself; invalid while there is none.
  std::function<api_actor()> own_cluster = [] { return api_actor{}; };
  /// Seed for the jitter; 0 picks a random one.
  uint32_t seed = 0;

  known_cluster cluster_id = make_known_cluster();

  /// Called with the id of a cluster that has accepted this node.
  std::function<void(uint64_t)> joined = [](uint64_t) {};

  /// Called with the id of another cluster of the same name. Returns the work
  /// for which the node stays away; empty if it will join, or does not know
  /// yet.
  std::function<std::string(uint64_t)> meet_other_cluster
    = [](uint64_t) { return std::string{}; };
};

/// The state of STATE_MONITOR: this node's side of the protocol with the
/// INFORMATION_CENTRE, and what it knows of the other nodes.
struct state_monitor_state {
  // -- member types -----------------------------------------------------------

  using time_point = node_cache::time_point;

  enum class phase { idle, searching, registering, registered };

  // -- constructors, destructors, and assignment operators --------------------

  explicit state_monitor_state(state_monitor_impl::pointer selfptr)
    : self(selfptr) {}

  // -- initialization ---------------------------------------------------------

  void init(state_monitor_options xs);

  // -- handlers ---------------------------------------------------------------

  void on_place(node_place& x);

  void on_connect(uint64_t number);

  void on_part(const proto::NodeChangesPart& x);

  void on_listener(const node_listener& x);

  caf::result<proto::Reply> on_request(const proto::Request& x);

  void on_tick(uint64_t which);

  void on_down(const caf::down_msg& x);

  void on_exit(caf::exit_msg& x);

  // -- parts of the handlers --------------------------------------------------

  void register_with(const directory_actor& x);

  void on_registered(const proto::RegistrationReply& x,
                     const information_centre_actor& found);

  /// Looks for another INFORMATION_CENTRE after a pause.
  void lose(const std::string& why);

  /// Tries again after a pause, since the reason for the refusal may pass.
  void refused(const std::string& why);

  void look_further(const std::string& why);

  void forget_centre();

  /// Reports that this node leaves the cluster, and ends.
  void leave();

  /// Restarts the keep-alive timer.
  void schedule_tick();

  void keep_alive();

  void on_alive(const proto::KeepAliveAck& x, time_point asked);

  void query();

  void save(std::vector<node_entry> rows);

  void tell(const std::vector<node_entry>& rows);

  /// Describes for users how old the view is.
  std::string describe_age() const;

  time_point now() const {
    return self->clock().now();
  }

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "state_monitor";

  state_monitor_impl::pointer self;

  state_monitor_options options;

  /// State time of the cluster group, by the last answer to a keep-alive.
  std::shared_ptr<state_clock> cluster_time = std::make_shared<state_clock>();

  /// When to check next what is wrong with this node.
  time_point next_look{};

  /// What `options.measure_disk` returned last.
  std::optional<proto::DiskSpace> disk;

  node_place place;

  phase at = phase::idle;

  /// Number of the current search for an INFORMATION_CENTRE; answers to earlier
  /// ones are ignored.
  uint64_t number = 0;

  directory_actor directory;

  information_centre_actor centre;

  health_limits limits;

  /// Number of the latest tick; earlier ones are ignored.
  uint64_t scheduled = 0;

  std::optional<node_cache> cache;

  changes_collector parts;

  std::vector<node_listener> listeners;

  std::optional<search_pauses> pauses;

  /// Latest reason for a refusal: it comes again and again, but is logged once.
  std::string last_refusal;

  /// See `Registration`.
  bool is_twin = false;

  std::minstd_rand rng;

  time_point saved_at;

  bool stopping = false;

  /// Why this actor was told to exit.
  caf::error end_reason;

  /// See `Registration`.
  std::string kept_work;
};

/// Registers this node, keeps it alive, and knows the others. When told to
/// exit, it leaves the cluster in good order first.
/// @param self The actor itself.
/// @param options Facts about this node.
state_monitor_impl::behavior_type
state_monitor(observed_pointer<state_monitor_impl, state_monitor_state> self,
              state_monitor_options options);

/// Saves what STATE_MONITOR knows.
view_saver::behavior_type
cluster_view_saver(view_saver::pointer self,
                   std::shared_ptr<cluster_view> store);

/// Puts the view that is saved in *dir* into *out*. Logs any trouble.
/// @returns What starts the actor that saves the next views; null if none can.
actor_maker restore_view(caf::actor_system& sys,
                         const std::filesystem::path& dir,
                         state_monitor_options& out);

/// Describes the state for `coppice inspect`.
std::string inspect_state(const state_monitor_state& x);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::node_place)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::saved_view)
