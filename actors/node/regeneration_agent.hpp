// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/atoms.hpp"
#include "actors/group/manager.hpp"
#include "actors/messages.hpp"
#include "actors/node/damage_desk.hpp"
#include "actors/node_news.hpp"
#include "actors/observed.hpp"
#include "runtime/dispatch/slot_pool.hpp"
#include "runtime/health/regeneration/closing_node.hpp"
#include "runtime/health/stuck_threads.hpp"
#include "worker/commands/handover.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// REGENERATION_AGENT: a node's own part in its regeneration.
using regeneration_agent_actor
  = node_listener::extend<caf::reacts_to<atom::tick>>;

/// Start options of the REGENERATION_AGENT.
struct regeneration_agent_options {
  worker_key start;
  registration_check is_registered = [] { return true; };
  api_actor cluster;
  /// Invalid if this node is not a manager.
  manager_actor manager;
  std::shared_ptr<const disk_watch> disk = std::make_shared<disk_watch>();
  /// Unset unless there are other managers.
  std::optional<damage_desk> damage{};
  /// Slots of the worker; null if this node is not one.
  std::shared_ptr<const slot_pool> slots;

  /// These make the node worn, and its drain does not wait for them.
  std::shared_ptr<stuck_threads> stuck = std::make_shared<stuck_threads>();
  /// Gets the answer of *next_adopts*.
  std::shared_ptr<handover> successor = std::make_shared<handover>();
  /// Tells whether the program on disk can adopt commands, and may block; null:
  /// nobody is asked, and the regeneration waits for them.
  std::function<bool()> next_adopts{};
  /// Checks that the next start could listen; may be null.
  std::function<result<>()> next_can_listen{};
  /// Measures this node and its service instances; may fill in nothing.
  std::function<void(proto::VitalsRequest&)> measure
    = [](proto::VitalsRequest&) {};
  /// Human-readable problem with this start, as a clause; empty if none.
  std::string trouble{};
  /// Asked for the response times of this node's parts; may be invalid.
  api_actor tree{};
  /// Closes or reopens the gateway to new clients, and returns whether none is
  /// left inside; null if this node is not a gateway.
  std::function<bool(bool closed)> gate{};
  /// Ends the process so that its keeper restarts it at once.
  std::function<void()> restart = [] {};
  /// Interval between checks for something to do or to report.
  std::chrono::milliseconds tick{100};
  /// Interval between reports while nothing is under way.
  std::chrono::milliseconds calm{2'000};
  /// How long to wait for a part of this node.
  std::chrono::milliseconds part_patience{2'000};
  /// How long to wait for clients that are still inside.
  std::chrono::milliseconds gate_patience{5'000};
  /// Maximum time for which the gateway is closed, whatever delays the node.
  std::chrono::milliseconds gate_closed{30'000};
  /// See `node_part::slow_requests`, and how long the gateway stays open for
  /// them.
  std::function<bool()> has_slow_requests = [] { return false; };
  std::chrono::milliseconds slow_patience{30'000};
  /// How long to wait for an answer of the cluster or of MANAGER.
  std::chrono::milliseconds patience{5'000};
};

/// The state of the REGENERATION_AGENT: does what the node list demands of its
/// node, and reports when that is done. Every report is repeated.
struct regeneration_agent_state {
  // -- constructors, destructors, and assignment operators --------------------

  explicit regeneration_agent_state(regeneration_agent_actor::pointer selfptr)
    : self(selfptr) {}

  // -- handlers ---------------------------------------------------------------

  void on_nodes(const node_news& x);

  void on_tick();

  // -- parts of the handlers --------------------------------------------------

  void restart();

  /// Hands over leadership of all groups that others can lead.
  void hand_over();

  /// Closes the gateway while services are gone that no other node has.
  void move_gate();

  /// Measures how long the parts of this node take to answer.
  void ask_parts();

  /// Asks in how many groups this manager has no vote, and reports. Does
  /// nothing while the last report is unanswered.
  void say();

  /// Reports the state of this node.
  void tell();

  /// Asks once for each regeneration whether commands can stay.
  void ask_successor();

  void count_slots();

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "regeneration_agent";

  regeneration_agent_actor::pointer self;

  regeneration_agent_options options;

  closing_node here;

  bool has_asked_successor = false;

  bool handing_over = false;

  /// Number of groups in which this manager has no vote; unset until known.
  std::optional<uint32_t> learns;

  /// When the gateway was closed, if it is.
  caf::actor_clock::time_point closed_at{};

  /// When the current phase began.
  caf::actor_clock::time_point phase_began;

  bool asks_parts = false;

  /// Last response time of the slowest part; unset until known.
  std::optional<double> latency_ms;

  bool saying = false;

  /// Time of the next report, if nothing is under way.
  caf::actor_clock::time_point next_word{};

  bool restarting = false;

  /// Whether it has logged why it cannot restart.
  bool has_complained = false;
};

/// Takes part in the regeneration of its node.
/// @param self The actor itself.
regeneration_agent_actor::behavior_type regeneration_agent(
  observed_pointer<regeneration_agent_actor, regeneration_agent_state> self,
  regeneration_agent_options options);

} // namespace coppice
