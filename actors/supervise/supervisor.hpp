// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/observed.hpp"
#include "actors/supervise/tree_report.hpp"
#include "runtime/error.hpp"
#include "runtime/supervise/restart_policy.hpp"

#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/atom.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// A child of a SUPERVISOR.
struct supervised_child {
  child_spec spec;
  /// Starts the child. The SUPERVISOR calls it in the order of the children,
  /// and again for each restart, so it may use what earlier children have set
  /// up. An error counts as a failure of the child.
  std::function<result<caf::actor>()> start;
  /// Whether it has parts of its own and reports them when asked for its tree.
  bool has_parts = false;
};

/// Result of starting a child.
struct started_child {
  /// Invalid if the child was not started.
  caf::actor handle{};
  std::optional<error> why{};
};

/// Children that a SUPERVISOR must stop, one after another.
struct stop_order {
  std::vector<std::string> names{};
};

/// SUPERVISOR: starts its children, and restarts them according to its
/// strategy.
using supervisor_actor = api_actor::extend<
  // Starts one more child, after the others. If its first start fails, it is
  // forgotten and does not count as a failure.
  caf::replies_to<supervised_child>::with<started_child>,
  // Stops these children. From then on, restarts nothing and tolerates every
  // failure, because everything is about to end. Answered when they have ended.
  caf::replies_to<stop_order>::with<bool>>;

/// A child did not stop in time.
struct overdue_stop {
  /// See `supervisor_state::child::stop_number`.
  uint64_t number = 0;
};

/// SUPERVISOR with its internal messages.
using supervisor_impl = supervisor_actor::extend<caf::reacts_to<overdue_stop>>;

/// Start options of SUPERVISOR.
struct supervisor_options {
  /// Human-readable name.
  std::string name;
  supervision_limits limits{};
  /// Its own row in the tree, unless a parent provides that.
  proto::TreePart row{};
  /// Called with the reason after too many failures, before the children are
  /// stopped.
  std::function<void(const caf::error&)> on_give_up = [](const caf::error&) {};
};

/// The state of SUPERVISOR.
struct supervisor_state {
  // -- member types -----------------------------------------------------------

  struct child {
    supervised_child what;
    caf::actor handle{};
    uint32_t restarts = 0;
    /// Unix time in milliseconds.
    int64_t since_ms = 0;
    std::string last_end{};
    /// Number of the order to stop it; 0 if there was none.
    uint64_t stop_number = 0;
    /// Whether it was killed because it did not stop.
    bool killed = false;
  };

  /// A child that ended by itself, or could not be started.
  struct failure {
    std::string name;
    child_end how = child_end::failure;
    std::string why;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit supervisor_state(supervisor_impl::pointer selfptr) : self(selfptr) {}

  supervisor_state(const supervisor_state&) = delete;

  supervisor_state& operator=(const supervisor_state&) = delete;

  /// Kills the children that it could not stop.
  ~supervisor_state();

  // -- handlers ---------------------------------------------------------------

  void init(supervisor_options xs, std::vector<supervised_child> ys);

  caf::result<started_child> on_start(supervised_child& x);

  caf::result<bool> on_stop(stop_order& x);

  caf::result<proto::Reply> on_request(const proto::Request& x);

  /// Restarts a child, which does not count as a failure.
  proto::Reply restart(const std::string& wanted);

  /// Restarts a child, unless work would stop with it.
  caf::result<proto::Reply> restart_idle(const std::string& wanted);

  void on_overdue(uint64_t number);

  void on_down(const caf::down_msg& x);

  void on_exit(const caf::exit_msg& x);

  // -- parts of the handlers --------------------------------------------------

  /// Carries out everything pending, until it must wait for a child.
  void advance();

  /// Stops the next child in `to_stop`.
  /// @returns Whether there is a child to wait for.
  bool stop_next();

  /// Starts the next child in `to_start`.
  void start_next();

  /// Judges the oldest failure.
  void judge();

  /// @returns Why the child could not be started, if so.
  std::optional<error> start(child& x);

  void give_up(const failure& last);

  /// Begins to shut down.
  void end(caf::error why);

  /// Forgets temporary children that have ended.
  void forget();

  /// Returns whether a child may restart without this supervisor.
  bool can_restart(const std::string& name_of_it);

  child* find(const std::string& name_of_it);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "supervisor";

  supervisor_impl::pointer self;

  supervisor_options options;

  std::optional<restart_policy> policy;

  /// In the order in which they start.
  std::vector<child> children;

  std::deque<std::string> to_stop;

  std::deque<std::string> to_start;

  std::deque<failure> failures;

  uint64_t stops = 0;

  /// Whether it has stopped starting children.
  bool closing = false;

  /// Exit reason, once it shuts down. It ends after all children.
  std::optional<caf::error> end_reason;

  /// Callers that wait until `to_stop` is empty.
  std::vector<caf::typed_response_promise<bool>> waiting;
};

/// Supervises children according to `restart_policy`. After too many failures,
/// or when it is told to exit, it stops all of them in reverse order: each is
/// told to stop (`user_shutdown`), killed if it takes too long, and abandoned
/// if even that does not help. Then it ends, and its exit reason names the
/// failed child and why that ended. Children end with it in any case.
/// @param self The actor itself.
/// @param options Its name and limits.
/// @param children Children to start first. One that cannot be started counts
///                 as a failure like any other.
supervisor_impl::behavior_type
supervisor(observed_pointer<supervisor_impl, supervisor_state> self,
           supervisor_options options, std::vector<supervised_child> children);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::supervised_child)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::started_child)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::stop_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::overdue_stop)
