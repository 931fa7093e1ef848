// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/atoms.hpp"
#include "actors/messages.hpp"
#include "actors/observed.hpp"
#include "actors/worker/executor_files.hpp"
#include "actors/worker/executor_options.hpp"
#include "actors/worker/last_words.hpp"
#include "actors/worker/task_run.hpp"
#include "runtime/dispatch/prefetch.hpp"
#include "runtime/spec/kind_table.hpp"
#include "runtime/task/attempt_table.hpp"
#include "runtime/task/checkpoint_transfer.hpp"
#include "runtime/task/search_pauses.hpp"
#include "runtime/task/task_context.hpp"
#include "runtime/worker/worker_attempt.hpp"

#include <caf/actor_addr.hpp>
#include <caf/atom.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

namespace coppice {

/// The pause of an attempt of the kind "sleep" has ended.
struct pause_over {
  attempt_key key;
};

/// The EXECUTOR with all its messages. Hand out the narrower `worker_actor`, or
/// `executor_actor` in its own process.
using executor_impl = worker_actor::extend<
  caf::reacts_to<run_event>,
  // Slots of the pool were taken or given back.
  caf::reacts_to<atom::slots>, caf::reacts_to<pause_over>,
  caf::reacts_to<caf::tick_atom>, caf::reacts_to<caf::flush_atom>,
  caf::reacts_to<caf::connect_atom, uint64_t>>;

/// The EXECUTOR, as other actors of its process see it.
using executor_actor = worker_actor::extend<caf::reacts_to<atom::slots>>;

/// State of the EXECUTOR: runs what managers assign to this node, and reports
/// what becomes of it. Each group of handlers has its own file.
struct executor_state {
  // -- member types -----------------------------------------------------------

  using ms = std::chrono::milliseconds;

  using time_point = caf::actor_clock::time_point;

  using attempt_map = std::map<attempt_key, worker_attempt>;

  enum class phase { searching, greeting, connected };

  /// What is worth a pull when it changes: the offer, the savings, whether
  /// other shards have the offer, too, and the number of the last assignments.
  using pull_state
    = std::tuple<slot_offer, std::vector<saving>, bool, uint64_t>;

  /// The connection to a manager.
  struct connection {
    phase state = phase::searching;
    /// Number of this connection; answers to earlier ones are ignored.
    uint64_t serial = 1;
    directory_actor directory;
    job_scheduler_actor scheduler;
    task_tracker_actor tracker;
    ms lease{10'000};
    uint64_t reports = 0;
    size_t in_flight = 0;
    /// Number of the last assignments received.
    uint64_t seen = 0;
    /// What the last pull said.
    std::optional<pull_state> pulled;
    /// When the last message known to have renewed all leases was sent, on the
    /// clock that keeps running while the machine is suspended.
    std::chrono::nanoseconds renewed{0};
  };

  // -- constructors, destructors, and assignment operators --------------------

  explicit executor_state(executor_impl::pointer selfptr) : self(selfptr) {}

  executor_state(const executor_state&) = delete;

  executor_state& operator=(const executor_state&) = delete;

  /// Stops what still runs, for example because a handler has thrown.
  ~executor_state();

  // -- initialization ---------------------------------------------------------

  void init(executor_options xs);

  // -- handlers: connection (executor_connection.cpp) -------------------------

  /// Looks for a manager, unless *serial* is outdated.
  void on_connect(uint64_t serial);

  void on_down(const caf::down_msg& x);

  void on_flush();

  // -- handlers: attempts (executor_attempts.cpp) -----------------------------

  void on_assignments(const proto::Assignments& x);

  void on_run_event(run_event& x);

  void on_pause_over(const pause_over& x);

  void on_slots();

  // -- handlers: stops (executor_stops.cpp) -----------------------------------

  void on_stop_attempts(const proto::StopAttempts& x);

  // -- handlers: the rest (executor.cpp) --------------------------------------

  caf::result<proto::Reply> on_log_request(const proto::LogRequest& x);

  void on_tick();

  void on_exit(const caf::exit_msg& x);

  // -- parts: connection ------------------------------------------------------

  void search_in(ms pause);

  void greet(directory_actor x);

  void on_welcome(const proto::Welcome& x, const job_scheduler_actor& scheduler,
                  const task_tracker_actor& tracker,
                  std::chrono::nanoseconds asked);

  void reconcile(const proto::Welcome& x);

  /// Records how many shards there are.
  void note_shards(uint32_t n);

  /// Gives the connection up and looks for another one.
  void lose(const std::string& why);

  /// Does the same as `lose`, but retries soon, as this manager does not lead.
  void look_further(const std::string& why);

  void forget_handles();

  /// Schedules one `on_flush` for all news of this turn.
  void schedule_flush();

  void send_news();

  /// Reports news; without any, the report is a keep-alive.
  void send_report();

  /// Sends a keep-alive without news.
  void send_keepalive();

  void on_ack(uint64_t number, const proto::ReportAck& x,
              std::chrono::nanoseconds sent);

  void send_pull();

  /// Returns the slots that the manager may use, given the assignments so far.
  /// @param held Gets what products hold, given the same.
  slot_offer free_slots(holdings* held = nullptr) const;

  pull_state state_to_pull() const;

  /// Replaces the savings of this shard.
  void save_room(const std::vector<saving>& xs);

  bool connected() const {
    return link.state == phase::connected;
  }

  // -- parts: attempts --------------------------------------------------------

  /// Runs or refuses an attempt.
  void assign(const proto::Assignment& x, bool can_adopt);

  /// Returns whether an attempt should run. If not, it has been dealt with.
  bool admit(const attempt_key& key);

  /// Ends an attempt that will not run.
  void reject(const attempt_key& key, const std::string& why);

  /// Continues with the attempts that get a slot, in the order of their
  /// arrival.
  void begin_slotless();

  /// Gives back attempts that found no slot.
  void give_back_slotless(time_point now);

  /// Continues with an attempt that has all it needs to start.
  void ready(attempt_map::iterator i);

  void start(attempt_map::iterator i);

  /// Passes an attempt to the starter of its kind.
  void run(attempt_map::iterator i, run_start what);

  void start_sleep(attempt_map::iterator i);

  /// Handles the end of an attempt of which nothing runs any more.
  void ended(attempt_map::iterator i, proto::FinishCommand::Item end);

  /// Returns the clocks of an attempt, as far as this node knows them.
  clocks clocks_of(const worker_attempt& x) const;

  /// Reports the end of an attempt.
  void finish(const attempt_key& key, worker_attempt& x,
              proto::FinishCommand::Item end);

  /// Forgets an attempt and starts what waits for its end.
  void erase(attempt_map::iterator i);

  // -- parts: stops (executor_stops.cpp) --------------------------------------

  /// Follows a manager's orders while this node is drained.
  void follow(const proto::ReportAck& x);

  proto::DrainOrder order_for(const worker_attempt& x) const;

  /// Asks an attempt for a checkpoint, and stops it once that is saved.
  void evict(worker_attempt& x, proto::Reason why, time_point deadline);

  void preempt(worker_attempt& x);

  void regenerate(worker_attempt& x, proto::RegenerationRow why);

  /// Returns until when a stopping node waits for a checkpoint of *x*.
  time_point shutdown_deadline(const worker_attempt& x, time_point now) const;

  /// Stops the attempts whose evictions have reached their deadlines.
  void stop_overdue(time_point now);

  /// Stops an attempt for the eviction *due*, if there is one.
  /// @returns Whether it has.
  bool stop_evicted(const worker_attempt& x, std::optional<proto::Reason> due);

  /// Revokes a stop that the success of the command has overtaken.
  void keep_success(worker_attempt& x);

  /// Lets the next attempt start while *x* stores its outputs, unless too many
  /// do.
  void leave_slot(worker_attempt& x);

  /// Returns how long an attempt may take to stop, from *now* on.
  ms grace_of(const worker_attempt& x, time_point now) const;

  /// Asks an attempt to stop, or drops it if *why* is LEASE_EXPIRED.
  void stop_attempt(const attempt_key& key, proto::Reason why);

  /// Kills an attempt and reports nothing.
  void drop(const attempt_key& key);

  /// Reports the end of attempts whose code does not stop.
  void abandon_stuck(time_point now);

  /// Stops exclusive attempts whose lease may have expired. Must be called
  /// before any message that would renew it.
  void stop_unrenewed();

  /// Records that a message sent at *sent* renewed all leases.
  void renewed(std::chrono::nanoseconds sent);

  /// Returns when exclusive attempts must stop: early enough that nothing of
  /// them runs when the manager may assume so.
  std::chrono::nanoseconds last_moment() const;

  // -- parts: checkpoints (executor_checkpoints.cpp) --------------------------

  void load_checkpoint(attempt_map::iterator i);

  void ask_for_chunk(attempt_map::iterator i);

  void on_chunk(const attempt_key& key, const proto::CheckpointChunk& x);

  void load_failed(attempt_map::iterator i, const error& why);

  void save_checkpoint(attempt_map::iterator i, run_checkpoint x);

  void send_chunk(attempt_map::iterator i);

  void on_chunk_saved(const attempt_key& key,
                      const proto::CheckpointOutcome& x);

  /// Ends an upload, and continues with whatever waited for it.
  void checkpoint_done(attempt_map::iterator i, const result<>& outcome);

  /// Restarts all transfers that the last connection left open.
  void resume_transfers();

  /// Sends the chunks again that a busy manager has refused.
  void repeat_chunks();

  /// Ends the attempts whose checkpoints the node cannot wait for any longer.
  void give_up_checkpoints();

  // -- parts: adoption (executor_adoption.cpp) --------------------------------

  /// Continues with the commands that earlier incarnations have left.
  void adopt_all();

  void adopt(kept_attempt x);

  /// Returns what the next incarnation needs to adopt an attempt.
  proto::AttemptNote note_of(const attempt_key& key,
                             const worker_attempt& x) const;

  /// Returns whether an attempt is left to the next incarnation.
  bool stays(const worker_attempt& x) const;

  /// Clears away the folders of attempts, and what the launcher knows of them.
  void release(const std::vector<attempt_key>& keys);

  // -- parts: the rest --------------------------------------------------------

  /// Removes output that is beyond the bounds.
  void prune_logs();

  void prune_kept_folders();

  /// Saves the ends that no manager knows for the next incarnation.
  void leave_words();

  /// Calls `leave_words` if there is no manager, in case this incarnation dies.
  void keep_words();

  /// Quits if the node is stopping and nothing more can be done.
  void quit_if_done(time_point now);

  ms tick_interval() const;

  ms keepalive_interval() const;

  /// Returns its name for the log.
  std::string label() const;

  // -- member variables -------------------------------------------------------

  static constexpr const char* name = "executor";

  /// Maximum number of reports with news that are not acknowledged.
  static constexpr size_t max_reports_in_flight = 4;

  executor_impl::pointer self;

  executor_options options;

  attempt_paths paths;

  executor_files_actor files;

  std::map<std::string, run_starter> starters;

  std::map<std::string, proto::KindInfo> kinds;

  attempt_table table;

  attempt_map live;

  /// For each attempt that `has_control`.
  std::unordered_map<attempt_key, run_control_ptr> controls;

  /// The spec of the last assignment. Unless that is held, the next one reuses
  /// it.
  std::shared_ptr<proto::TaskSpec> spare_spec;

  /// Attempts that want a slot, oldest first; some may have ended since.
  std::deque<attempt_key> slotless;

  prefetch short_commands;

  /// For the next pull; see `Pull.ended`.
  std::map<uint32_t, bool> recent_ends;

  /// Attempts to `release`.
  std::unordered_map<attempt_key, attempt_remains> with_folder;

  /// Ends that an earlier incarnation saved, until a manager knows them.
  last_words inherited;

  /// Number of ends saved for the next incarnation since the last welcome.
  size_t kept = 0;

  connection link;

  /// `last_moment`, for the threads of exclusive attempts.
  std::shared_ptr<lease_end> exclusive_end;

  /// Highest number of shards that a manager has named.
  uint32_t shards = 1;

  /// Last orders of a manager: in general, and for adoptable commands.
  proto::DrainOrder drain = proto::NO_DRAIN;
  proto::DrainOrder drain_commands = proto::NO_DRAIN;

  /// Pauses in the search for a manager; reset when a report is acknowledged.
  search_pauses pauses{options.backoff_min, options.backoff_max};

  bool flush_scheduled = false;

  time_point flushed_at;

  time_point reported_at;

  time_point pulled_at;

  time_point pruned_at;

  time_point folders_pruned_at;

  std::minstd_rand rng;

  // -- stopping ---------------------------------------------------------------

  bool stopping = false;

  caf::error stop_reason;

  time_point stop_deadline;

  /// When checkpoints and outputs are given up, so that this can be reported.
  time_point uploads_end;

  /// Time since which nothing runs.
  std::optional<time_point> idle_since;
};

/// Runs tasks on this node until it is told to exit. Then it stops what runs,
/// reports it and quits.
/// @param self The actor itself.
/// @param options Its identity, what it can run, and timeouts.
executor_impl::behavior_type
executor(observed_pointer<executor_impl, executor_state> self,
         executor_options options);

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::pause_over)
