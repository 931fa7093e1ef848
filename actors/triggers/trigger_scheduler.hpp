// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/group_messages.hpp"
#include "actors/observed.hpp"
#include "actors/replies.hpp"
#include "planning/triggers/definition_mirror.hpp"
#include "planning/triggers/event_followers.hpp"
#include "planning/triggers/event_handover.hpp"
#include "planning/triggers/trigger_planner.hpp"
#include "runtime/lease/worker_key.hpp"
#include "storage/tables/tables.hpp"

#include <caf/actor_clock.hpp>
#include <caf/response_promise.hpp>
#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// The TRIGGER_SCHEDULER, including its messages to itself.
using trigger_scheduler_impl
  = api_actor::extend<caf::reacts_to<atom::review>, caf::reacts_to<atom::tick>>;

/// Start options of the TRIGGER_SCHEDULER.
struct trigger_scheduler_options {
  /// Interval between checks for due triggers.
  std::chrono::milliseconds tick{100};
  /// Returns the wall-clock time, Unix time in milliseconds.
  std::function<int64_t()> clock = wall_clock_ms;
  /// Name and incarnation of this node, to detect that the cluster has started.
  worker_key self{};
  /// Time as leader after which the reported health of nodes can be trusted.
  std::chrono::milliseconds settled{60'000};
  /// How long the key of an event lasts at least.
  std::chrono::milliseconds dedupe_window = std::chrono::hours{24};
  /// Limit for each submit, command and page.
  batch_limit batch{};
  /// Size of a backlog from which users cannot add events to it.
  uint64_t max_backlog = 100'000;
  /// The same for all backlogs together. Well below `storage.reserve`, because
  /// all triggers wait while the disk is full.
  uint64_t max_backlog_bytes = uint64_t{256} << 20;

  // -- for a node's own cluster -----------------------------------------------

  /// Returns the state of the node; null in a real cluster.
  std::function<firing_place()> place{};
  /// The real cluster.
  api_actor cluster{};
  /// The option `task.max_payload`.
  size_t max_payload_bytes = SIZE_MAX;
};

/// State of the TRIGGER_SCHEDULER: starts the runs of triggers, and owns what
/// users define. `trigger_planner` decides what is due.
///
/// Each node also has one, for the triggers that it starts by itself.
struct trigger_scheduler_state {
  // -- member types -----------------------------------------------------------

  using reply_handler = std::function<void(const proto::Reply&)>;

  /// A node that waits for news.
  struct follower {
    proto::FollowRequest what;
    caf::typed_response_promise<proto::Reply> answer;
    caf::actor_clock::time_point deadline;
  };

  /// A request to change definitions that is not answered yet.
  struct pending_change {
    proto::Request asked;
    caf::typed_response_promise<proto::Reply> answer;
    caf::actor_clock::time_point since;
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit trigger_scheduler_state(trigger_scheduler_impl::pointer selfptr)
    : self(selfptr) {}

  /// Answers whoever waits, also after a failure.
  ~trigger_scheduler_state() {
    on_exit();
  }

  // -- initialization ---------------------------------------------------------

  void init(trigger_scheduler_options xs, std::shared_ptr<const tables> db,
            state_replicator_actor log, api_actor directory);

  // -- handlers ---------------------------------------------------------------

  caf::result<proto::Reply> on_request(const proto::Request& x);

  void on_tick();

  /// Starts what is due, unless it is `busy`.
  void on_review();

  /// Tells waiting callers to ask again, as this manager has lost the lead.
  void on_exit();

  // -- parts of the handlers --------------------------------------------------

  /// Reads more triggers until all are known.
  void load();

  void start_due();

  void submit(std::vector<due_run> runs);

  void settled(const std::vector<due_run>& runs, const proto::Reply& reply);

  /// Records the time up to which everything has started.
  void record();

  /// Writes the first of the planner's records.
  void write_records();

  /// Shows the firings of a durable command that have failed to start.
  void note_failures(const proto::DefinitionCommand& x);

  /// Logs what is wrong with triggers, and adds events about it.
  void complain(const std::vector<trigger_troubles::complaint>& xs);

  /// Ends this actor, whose planner may have skipped what it could not read.
  void fail(const error& why);

  proto::Reply list(const proto::Request& asked) const;

  caf::result<proto::Reply> fire(const proto::Request& x);

  /// Tells nodes to start a trigger by themselves.
  caf::result<proto::Reply> fire_at_nodes(const proto::FireRequest& x);

  caf::result<proto::Reply> firings(const proto::FiringsRequest& x);

  // -- parts: changes of definitions (trigger_changes.cpp) --------------------

  caf::result<proto::Reply> change(proto::Request asked);

  /// Proposes or refuses the first of `changes`, unless it has to wait.
  void advance_changes();

  /// Returns whether all events that a change must wait for are handled here.
  bool has_handled(const table_view& view, const event_handover& x);

  void propose_change();

  /// @param done The answer if the change was made.
  void on_outcome(const proto::DefinitionCommand& x,
                  const proto::ChangeFlowsReply& done,
                  const proto::Outcome& outcome);

  /// Answers the first of `changes`, and adds the events that it has delayed.
  void end_change(const proto::Reply& reply);

  /// Reads again what a change affects.
  void on_changed(const proto::DefinitionCommand& x);

  // -- parts: events (trigger_events.cpp) -------------------------------------

  caf::result<proto::Reply> on_emit(const proto::Request& asked);

  caf::result<proto::Reply> on_ended(const proto::EndedRequest& x);

  /// Returns the number of the event with this key.
  std::optional<uint64_t> find_key(const std::string& key) const;

  /// Returns whether any trigger waits for an event, and accepts its sender.
  bool is_accepted(const proto::Event& event) const;

  /// Checks that all triggers that wait for an event have room for it.
  result<> check_backlogs(const proto::Event& event) const;

  /// Records the end of these runs, and notifies triggers that wait for it.
  /// @param f Called once, when that is durable.
  void tell_ends(const proto::EndedRequest& x, const reply_handler& f);

  /// Adds an event, unless there is one with the same key.
  /// @param f Called once, when the event is durable or refused.
  void emit(proto::NoteCommand x, reply_handler f);

  /// Checks whether the cluster has started.
  /// @param last See `last_event`.
  void watch_start(uint64_t last);

  /// Returns the number of the last event.
  uint64_t last_event() const;

  /// Returns whether any trigger waits for an event.
  bool is_awaited(const std::string& event) const {
    return planner.events().is_awaited(event)
           || planner.is_awaited_by_nodes(event);
  }

  // -- parts: nodes that start triggers (trigger_followers.cpp) ---------------

  caf::result<proto::Reply> on_follow(const proto::FollowRequest& x);

  /// Sends news to the nodes that wait for it.
  /// @param last See `last_event`.
  void tell_followers(uint64_t last);

  /// @param version Version that the node should have; 0 for no definitions.
  proto::Reply news_for(const proto::FollowRequest& x, uint64_t version) const;

  /// Returns the version of the definitions that a node should have.
  /// @param newest Version of the current definitions.
  uint64_t version_for(const proto::FollowRequest& x, uint64_t newest) const;

  /// Handles what a node reports about triggers there.
  caf::result<proto::Reply> take_firings(const proto::FollowRequest& x);

  /// Announces triggers that have ended on enough nodes.
  void conclude(const proto::FollowRequest& x, const reply_handler& f);

  /// Announces ends that were missed, for example because nodes have left.
  void review_ends();

  // -- parts: at a node (trigger_at_node.cpp) ---------------------------------

  /// Copies the definitions of the cluster to this node.
  caf::result<proto::Reply> on_mirror(const proto::FollowReply& x);

  /// Starts what belongs to a service, unless the cluster says that another
  /// node has done so. A node that gets no answer is cut off, and starts it.
  void claim(std::vector<due_run> runs);

  void claimed(const std::vector<due_run>& runs,
               const proto::FollowReply& said);

  /// Returns whether this node has the service of a trigger.
  bool is_still_here(const std::string& trigger,
                     const std::set<std::string>& services) const;

  /// Withdraws a claim.
  void withdraw(const std::vector<due_run>& runs);

  /// Stores the outcome of runs until the cluster knows it.
  caf::result<proto::Reply> note_ends(const proto::EndedRequest& x);

  /// Cancels what belongs to services that are not here any more.
  void end_absent();

  int64_t now() const {
    return options.clock() / 1'000;
  }

  /// Returns the time up to which the schedules are known.
  int64_t planning_time() const {
    return changing_at.value_or(now());
  }

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "trigger_scheduler";

  trigger_scheduler_impl::pointer self;

  trigger_scheduler_options options;

  std::shared_ptr<const tables> store;

  state_replicator_actor replicator;

  /// Forwards requests to the shards.
  api_actor front;

  trigger_planner planner;

  /// Requests that wait until all triggers are read.
  std::vector<
    std::pair<proto::Request, caf::typed_response_promise<proto::Reply>>>
    lists;

  /// Changes of definitions that wait for their turn. Each is checked against
  /// the result of the one before.
  std::deque<pending_change> changes;

  /// For the first of `changes`, once it has had its turn.
  std::optional<event_handover> handover;

  /// Events that wait for the first of `changes`.
  std::vector<std::pair<proto::NoteCommand, reply_handler>> delayed_events;

  /// Time from which the change that is under way applies.
  std::optional<int64_t> changing_at;

  /// Last reason why each trigger could not start.
  std::map<std::string, std::string> complaints;

  /// Whether it is proving its lead or submitting runs.
  bool busy = false;

  /// Whether records of the planner are being written.
  bool is_recording = false;

  /// Number of changes from the real cluster that the planner has yet to see.
  size_t mirroring = 0;

  /// Last event that `record` has named.
  uint64_t recorded_event = 0;

  /// Whether anything has started since the last `record`.
  bool has_news = false;

  /// Whether the last `record` kept handled events for a node.
  bool has_lagging_node = false;

  /// Whether it has read the events that were there at the start.
  bool has_begun = false;

  /// When it took the lead.
  caf::actor_clock::time_point since;

  /// Last event at the last check for a start of the cluster, and whether the
  /// health of nodes could be trusted by then.
  std::optional<std::pair<uint64_t, bool>> watched;

  /// Callers that wait for events being committed, by key.
  std::map<std::string, std::vector<reply_handler>> emitting;

  definition_news news;

  std::vector<follower> followers;

  event_followers positions;

  /// When to call `review_ends` next.
  caf::actor_clock::time_point next_review;

  /// Triggers whose runs were cancelled because their service left.
  std::set<std::string> ended;
};

/// Starts the runs of triggers while this manager leads the cluster group.
/// @param self The actor itself.
/// @param options Clock and intervals.
/// @param store The tables that *replicator* writes.
/// @param replicator Where definitions are changed.
/// @param front Accepts runs.
trigger_scheduler_impl::behavior_type trigger_scheduler(
  observed_pointer<trigger_scheduler_impl, trigger_scheduler_state> self,
  trigger_scheduler_options options, std::shared_ptr<const tables> store,
  state_replicator_actor replicator, api_actor front);

} // namespace coppice
