// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/health/health_messages.hpp"
#include "actors/leader_loop.hpp"
#include "actors/observed.hpp"
#include "runtime/health/node_troubles.hpp"
#include "runtime/health/regeneration/damage_permit.hpp"
#include "runtime/health/regeneration/regeneration_planner.hpp"
#include "runtime/health/regeneration/regeneration_steps.hpp"
#include "runtime/health/vital_history.hpp"
#include "storage/tables/tables.hpp"

#include <caf/response_promise.hpp>
#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace coppice {

/// The REGENERATOR with its messages to itself.
using regenerator_impl = regenerator_actor::extend<caf::reacts_to<atom::review>,
                                                   caf::reacts_to<atom::tick>>;

/// Start options of the REGENERATOR.
struct regenerator_options {
  regeneration_policy policy;
  regeneration_limits limits;
  /// Whether worn nodes and services are regenerated without being asked for.
  bool by_itself = true;
  /// How long tasks have to move to other nodes.
  std::chrono::milliseconds drain{60'000};
  /// Interval between checks of a regeneration that is under way.
  std::chrono::milliseconds tick{100};
  /// Interval between checks for something to begin, if no node reports wear.
  std::chrono::milliseconds calm{2'000};
  /// Pause after a proposal that failed.
  std::chrono::milliseconds retry_pause{1'000};
  std::shared_ptr<node_troubles> troubles = std::make_shared<node_troubles>();
};

/// The state of the REGENERATOR: carries regenerations out, one step after the
/// other. Its decisions are in the tables. It remembers only what the nodes
/// report, and they report it again and again.
struct regenerator_state {
  // -- member types -----------------------------------------------------------

  using promise = caf::typed_response_promise<proto::Reply>;

  /// Regenerations that a user asked for.
  struct waiting_ask {
    /// Those that have not been tried yet.
    std::deque<proto::RegenerationRow> rows;
    promise answer;
    proto::RegenerateReply said;
    /// Why the latest one that was left out did not begin.
    proto::Error refusal;
    /// Whether the first of the rows is in the log, so that nobody knows yet
    /// whether it begins.
    bool proposed = false;

    /// Records that the first of the rows does not begin.
    /// @param settled See `RegenerateReply`.
    void leave_out(const proto::Error& why, bool settled);

    /// Answers what began, and that the rest was not tried.
    void finish();
  };

  /// What the tables say.
  struct scene {
    std::vector<proto::RegenerationRow> all;
    std::vector<node_entry> nodes;
    std::vector<proto::ServiceRow> services;
    std::vector<known_manager> managers;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit regenerator_state(regenerator_impl::pointer selfptr)
    : self(selfptr),
      loop(selfptr) {}

  /// Answers whoever waits, also after a failure.
  ~regenerator_state() {
    on_exit();
  }

  // -- initialization ---------------------------------------------------------

  void init(regenerator_options xs, std::shared_ptr<const tables> db,
            proposer_actor to);

  // -- handlers ---------------------------------------------------------------

  caf::result<proto::Reply> on_request(const proto::Request& x);

  /// Takes the next step, if none is under way.
  void on_review();

  void on_tick();

  /// This manager no longer leads: tells all who wait to ask another one,
  /// unless something may have begun.
  void on_exit();

  // -- parts of the handlers --------------------------------------------------

  proto::Reply on_vitals(const proto::VitalsRequest& x);

  /// Tells the node that sent *x* about its regeneration.
  void advise(const proto::VitalsRequest& x, proto::VitalsReply& out) const;

  /// Begins what no user has asked for.
  void begin_unasked(const scene& known);

  caf::result<proto::Reply> ask(const proto::RegenerateRequest& x);

  /// Returns the state time of the cluster group.
  int64_t state_now() const;

  result<scene> read() const;

  /// Returns an error if *row* must not begin now.
  result<> check(const proto::RegenerationRow& row, const scene& now) const;

  /// Forgets the reports of nodes that are not in the list.
  void forget_strangers(const scene& now);

  void begin_asked(const scene& now);

  /// Handles the outcome of a regeneration that a user asked for.
  void on_asked(const proto::Outcome& outcome);

  void propose(proto::RegenerationCommand x,
               const std::function<void(const proto::Outcome&)>& f);

  void begin(proto::RegenerationRow row, const scene& now,
             std::function<void(const proto::Outcome&)> f);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "regenerator";

  regenerator_impl::pointer self;

  regenerator_options options;

  std::shared_ptr<const tables> store;

  leader_loop<regenerator_impl> loop;

  /// Latest report of each node.
  std::map<std::string, proto::VitalsRequest> said;

  vital_history history;

  phase_clock clock;

  damage_permit permit;

  std::deque<waiting_ask> asks;

  /// Whether something is under way, as far as is known.
  bool under_way = true;

  caf::actor_clock::time_point next_look{};
};

/// Regenerates nodes and services; lives while this manager leads the cluster
/// group.
/// @param self The actor itself.
/// @param options Limits.
/// @param store The tables of the cluster group.
/// @param proposer Where steps are proposed.
regenerator_impl::behavior_type
regenerator(observed_pointer<regenerator_impl, regenerator_state> self,
            regenerator_options options, std::shared_ptr<const tables> store,
            proposer_actor proposer);

} // namespace coppice
