// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/observed.hpp"
#include "actors/tasks/change_queue.hpp"
#include "actors/tasks/task_messages.hpp"
#include "actors/tasks/task_tracker_options.hpp"
#include "planning/move_book.hpp"
#include "planning/tracking/attempt_orders.hpp"
#include "planning/tracking/cluster_info.hpp"
#include "planning/tracking/due_dates.hpp"
#include "planning/tracking/end_waits.hpp"
#include "planning/tracking/gang_watch.hpp"
#include "planning/tracking/history_sweep.hpp"
#include "planning/tracking/registration.hpp"
#include "planning/tracking/silence_watch.hpp"
#include "planning/tracking/unconfirmed_leases.hpp"
#include "planning/tracking/worker_sessions.hpp"
#include "runtime/batch.hpp"
#include "runtime/lease/lease_book.hpp"
#include "runtime/task/attempt_ref.hpp"
#include "storage/query/task_query.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/tables.hpp"

#include <caf/actor_clock.hpp>
#include <caf/response_promise.hpp>
#include <caf/result.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace coppice {

/// The TASK_TRACKER, including its timers.
using task_tracker_impl
  = local_task_tracker_actor::extend<caf::reacts_to<atom::tick>,
                                     caf::reacts_to<atom::sweep>,
                                     // The wait with this number is over.
                                     caf::reacts_to<atom::overdue, uint64_t>>;

/// State of the TASK_TRACKER of one shard: follows leased attempts by the
/// reports of workers and the three clocks, knows every task, and removes those
/// that ended long ago. The types in `planning/tracking` make its decisions.
struct task_tracker_state {
  // -- member types -----------------------------------------------------------

  /// A hello that has not been answered.
  struct open_hello {
    registration steps;
    worker_actor from;
    caf::typed_response_promise<proto::Welcome> promise;
  };

  /// An attempt that has ended, and why.
  struct verdict {
    attempt_key key;
    proto::Reason why;
  };

  /// A proposed end of an attempt.
  struct proposed_end {
    attempt_key key;
    node_evidence says = node_evidence::nothing;
    /// Node that reports it; empty for this leader.
    std::string reporter;
    /// Reason for a failure.
    std::string why;
  };

  /// A request that waits for the end of tasks.
  struct end_wait {
    proto::GetRequest request;
    caf::typed_response_promise<proto::Reply> promise;
  };

  using outcome_handler = std::function<void(proto::Outcome&)>;

  /// Fills a reply from an outcome.
  using change_reader = std::function<void(proto::Outcome&, proto::Reply&)>;

  // -- constructors, destructors, and assignment operators --------------------

  explicit task_tracker_state(task_tracker_impl::pointer selfptr)
    : self(selfptr) {}

  /// Refuses the waits and the changes: CAF would leave them unanswered.
  ~task_tracker_state();

  task_tracker_state(const task_tracker_state&) = delete;

  task_tracker_state& operator=(const task_tracker_state&) = delete;

  // -- initialization ---------------------------------------------------------

  /// Rebuilds the lease book from the tables: every lease starts in full.
  result<> init(task_tracker_options xs, std::shared_ptr<const tables> db,
                state_replicator_actor log);

  // -- handlers: leases and clocks (task_tracker.cpp) -------------------------

  void on_granted(granted_leases& xs);

  void on_undelivered(const undelivered_leases& xs);

  void on_lead(const lead_change& x);

  void on_facts(const cluster_facts& x);

  /// Gives up attempts on nodes that are proven to be gone.
  void on_nodes(const node_news& x);

  void on_tick();

  movable_answer on_movable(const movable_question& x);

  void on_move(const move_order& x);

  // -- handlers: history (task_tracker_history.cpp) ---------------------------

  /// Takes the next step to remove tasks that ended long ago, if it is due.
  void sweep();

  // -- handlers: workers (task_tracker_workers.cpp) ---------------------------

  caf::result<proto::ReportAck> on_report(proto::Report& x);

  caf::result<proto::ReportAck> renew(proto::ReportAck ack);

  caf::result<proto::CheckpointOutcome> on_save(proto::SaveCheckpoint& x);

  proto::CheckpointChunk on_load(const proto::LoadCheckpoint& x);

  void on_down(const caf::down_msg& x);

  // -- handlers: clients (task_tracker_clients.cpp) ---------------------------

  caf::result<proto::Reply> on_request(proto::Request& x);

  proto::Reply explain(const proto::ExplainRequest& x);

  proto::Reply nodes();

  proto::Reply count(const proto::CountsRequest& x) const;

  proto::Reply usage(const proto::UsageRequest& x) const;

  caf::result<proto::Reply> cancel(const proto::CancelRequest& x,
                                   const std::string& by);

  /// Cancels tasks that must end but that no node holds.
  void on_overdue(const overdue_tasks& xs);

  caf::result<proto::Reply> retry(const proto::RetryRequest& x,
                                  const std::string& by);

  caf::result<proto::Reply> retry(const proto::RetryLatestRequest& x,
                                  const std::string& by);

  caf::result<proto::Reply> hold(const proto::HoldRequest& x,
                                 const std::string& by);

  caf::result<proto::Reply> read_log(proto::LogRequest& x);

  caf::result<proto::Reply> read_folder(proto::FolderRequest& x);

  /// Asks the node of an attempt, and answers with what *f* makes of its reply,
  /// or of the refusal if there is none.
  /// @param what For messages: what the node has.
  /// @pre *x* names the attempt.
  caf::result<proto::Reply>
  ask_node(const std::string& node, const proto::LogRequest& x,
           const char* what,
           std::function<proto::Reply(proto::Reply)> f = std::identity{});

  /// Passes the node's reply, or an error, to *f*. Answers *promise* instead if
  /// the node is about to connect.
  void send_to_node(const std::string& node, const proto::LogRequest& x,
                    const char* what, std::function<void(proto::Reply)> f,
                    caf::typed_response_promise<proto::Reply> promise);

  /// Answers from the store of files, or else with `kept_output_or`.
  void read_stored_output(const task_id& id, const proto::LogRequest& x,
                          proto::Reply otherwise,
                          caf::typed_response_promise<proto::Reply> promise);

  /// Answers with the end of the output, as its node last reported it, or with
  /// *otherwise* if that is not known.
  proto::Reply kept_output_or(const task_id& id, const proto::LogRequest& x,
                              proto::Reply otherwise) const;

  // -- handlers: running commands (task_tracker_attach.cpp) -------------------

  caf::result<proto::Reply> read_series(const proto::SeriesRequest& x);

  /// Has the worker of a running attempt confirm its token.
  caf::result<proto::Reply> check_token(const std::string& token);

  /// Passes a request on to the worker. The first of a session is recorded.
  caf::result<proto::Reply> attach(proto::Request& x);

  // -- handlers: changes (task_tracker_changes.cpp) ---------------------------

  caf::result<proto::Reply> on_change(proto::Request& x);

  /// Answers or proposes the first requests, unless commands are in flight.
  void propose_changes();

  /// @param place See `change_queue::proposed`.
  /// @param reply The answer if the change was applied.
  void on_changed(size_t place, const task_id& id,
                  const proto::Outcome& outcome, proto::Reply reply);

  /// Makes the running attempts follow a request, even if it is unknown whether
  /// that was committed, and answers it.
  void complete_change(const change_queue::request& request, const task_id& id,
                       proto::Reply reply);

  /// Makes an attempt follow the tables.
  /// @param sends_limit Sends its time limit even if that is unchanged.
  void follow_change(const attempt_key& key, bool sends_limit);

  /// Sends the replies whose limits are confirmed, or whose deadline is *now*.
  void answer_changes(caf::actor_clock::time_point now);

  // -- parts: orders (task_tracker_orders.cpp) --------------------------------

  /// Sends the limits and restarts that are due.
  void send_orders();

  /// Repeats what may have gone to a connection or a process that is gone.
  void repeat_orders(const attempt_key& key);

  /// Launches and stops the ranks of gangs, as far as that is due.
  void reconcile_gangs();

  // -- handlers: regenerations (task_tracker_regenerations.cpp) ---------------

  proto::Reply regenerate(const proto::RegenerateTaskRequest& x);

  /// Checks that an attempt can be saved and started again.
  result<> may_regenerate(const table_view& view, const attempt_key& key);

  proto::Reply list_regenerations(const proto::RegenerationsRequest& x) const;

  // -- handlers: waits (task_tracker_waits.cpp) -------------------------------

  caf::result<proto::Reply> get(proto::GetRequest& x);

  /// Answers the requests whose tasks have all ended.
  void review_waits();

  void answer_wait(uint64_t number);

  // -- parts: waits -----------------------------------------------------------

  /// Has the waits reviewed after the messages that have already arrived.
  void schedule_wait_review();

  /// Sends those who wait to the next leader.
  void refuse_waits();

  // -- parts: leases and clocks -----------------------------------------------

  /// Returns the state time of the shard.
  int64_t state_now() const;

  /// Returns how much of its total time a task has left.
  std::chrono::milliseconds total_left(const clocks& limits,
                                       int64_t first_leased_ms) const;

  /// Proposes *x* and calls *f* with the outcome, or with an error if the log
  /// is gone. There is no deadline: the outcome matters even if it comes late.
  void propose(proto::Command x, outcome_handler f);

  /// Proposes the ends of attempts, records what became of them, and calls *f*.
  void propose_ends(proto::FinishCommand items, outcome_handler f);

  /// Records what became of an attempt that ended.
  void finished(const attempt_key& key, const proto::FinishOutcome::Item& fate);

  /// Adds to *out* what the JOB_SCHEDULER must know about an end, if anything.
  /// Must be called before `finished`.
  void note_end(const proposed_end& x, const proto::FinishOutcome::Item& fate,
                attempt_ends& out);

  void add_end(const proposed_end& x, attempt_ends& out);

  void tell_ends(attempt_ends xs);

  /// Announces a task that waits for its next attempt, unless it pauses first.
  /// @param due_ms End of its pause; 0 if there is none.
  void waits(const task_id& id, int64_t due_ms);

  /// Ends attempts, whatever their nodes say.
  /// @param successor The hello of their node's next start, if that ends them.
  void give_up(const std::vector<verdict>& xs,
               const proto::Hello& successor = {});

  /// Proposes the ends of attempts that this leader judged itself.
  void judge(proto::FinishCommand items);

  /// Proposes one batch of such ends, again if the log is overloaded.
  void propose_verdicts(const proto::FinishCommand& items);

  void expire(const std::vector<lease_book::expiry>& xs);

  /// Gives up leases that their node never confirmed: the assignment was lost.
  void give_up_unconfirmed();

  /// Queues tasks whose pause has ended.
  void wake();

  void wake(proto::WakeCommand xs);

  void mark_ready(const std::vector<ready_queue>& xs);

  // -- parts: patience (task_tracker_patience.cpp) ----------------------------

  /// Gives up the commands of silent nodes that have been waited for enough.
  void review_silences();

  void ask_for_capacity(silence_watch::capacity_query x);

  // -- hellos (task_tracker_hellos.cpp) ---------------------------------------

  caf::result<proto::Welcome> on_hello(proto::Hello& hello, worker_actor& from);

  /// Registers the node in the tables, then answers its hello.
  void register_node(const std::shared_ptr<open_hello>& x);

  void refuse_hello(open_hello& x, const proto::Error& why);

  /// Follows up on the leases that a registration has ended.
  void on_registered(const worker_key& who,
                     const proto::RegisterOutcome& outcome);

  proto::Welcome welcome(open_hello& x, const proto::RegisterOutcome& outcome);

  /// Ends what older incarnations of the node held: the new one proves that
  /// they are dead.
  void give_up_older(const proto::Hello& x);

  /// Forgets older incarnations of the node: the tables say that they are dead.
  void bury_older(const worker_key& x);

  /// Returns how long a task waits for the node that reports this end.
  uint64_t node_wait_ms(const proto::FinishCommand::Item& x);

  void stop_waiting_for(const std::set<std::string>& nodes);

  // -- parts: workers ---------------------------------------------------------

  /// Does nothing if the worker is not connected.
  void send_to(const worker_key& who, proto::StopAttempts order);

  void stop_attempt(const worker_key& where, const attempt_key& key,
                    proto::Reason why);

  /// Lets the attempts start that wait for their leases, or stops them.
  void confirm_leases(const proto::Report& x, proto::ReportAck& out);

  /// Adds what only the leader knows to an end that *node* reports.
  void complete_end(const std::string& node, proto::FinishCommand::Item& x);

  // -- parts: history ---------------------------------------------------------

  /// Proposes to remove tasks, then continues the sweep if there is more.
  void forget(proto::ForgetCommand x, bool has_more);

  /// Checks whether the store of files needs the space of old results.
  void check_store();

  /// Returns whether a node is out of the list, not connected, and has no
  /// lease.
  bool is_forgotten(const proto::NodeRow& x);

  /// Removes such nodes from the tables and from memory.
  void forget_nodes();

  // -- parts: clients ---------------------------------------------------------

  /// Returns a function that adds live progress to tasks.
  task_amendment live_amendment() const;

  /// Returns the leases of a job's pieces, or of a run's jobs.
  std::vector<attempt_key> live_parts(const proto::Pieces& x) const;

  /// Tells nodes to stop what is being cancelled.
  void stop_cancelled(const task_id& id, const proto::CancelOutcome::Item& said,
                      proto::Reason why);

  /// Makes *out* give rows to those of *ids* that are late pieces.
  result<> name_late_pieces(const std::vector<task_id>& ids,
                            proto::Command& out) const;

  /// Returns `Task.node_silent` for an attempt.
  bool is_node_silent(const attempt_key& key) const;

  /// Proposes a retry, and answers for each of its tasks.
  caf::result<proto::Reply> propose_retry(result<proto::RetryCommand> x,
                                          const std::string& by);

  /// Proposes *x* and answers with what *f* makes of the outcome, or with its
  /// error.
  caf::result<proto::Reply> change(proto::Command x, change_reader f);

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "task_tracker";

  task_tracker_impl::pointer self;

  task_tracker_options options;

  std::shared_ptr<const tables> store;

  state_replicator_actor replicator;

  local_job_scheduler_actor scheduler;

  lease_book book{lease_limits{}};

  /// Verdicts that the log has refused. The next tick proposes them again.
  std::vector<proto::FinishCommand> refused_verdicts;

  unconfirmed_leases unconfirmed;

  worker_sessions sessions;

  /// The actors of the connected sessions, by node.
  std::map<std::string, worker_actor> workers;

  cluster_info cluster;

  attempt_orders orders;

  gang_watch gangs;

  move_book moves;

  change_queue changes;

  caf::actor_clock::time_point proposed_at;

  silence_watch silences;

  due_dates dates;

  /// This manager leads when the TASK_TRACKER starts.
  lead_change lead{.ready = true};

  end_waits<end_wait> waits_for_ends;

  history_sweep history;
};

/// Follows the leased attempts of one shard.
/// @param self The actor itself.
/// @param options Limits and intervals.
/// @param store The tables that *replicator* writes.
/// @param replicator Where commands are proposed.
task_tracker_impl::behavior_type
task_tracker(observed_pointer<task_tracker_impl, task_tracker_state> self,
             task_tracker_options options, std::shared_ptr<const tables> store,
             state_replicator_actor replicator);

/// Describes the state for `coppice inspect`.
std::string inspect_state(const task_tracker_state& x);

} // namespace coppice
