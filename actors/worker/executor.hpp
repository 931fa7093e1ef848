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
#include "runtime/task/search_pauses.hpp"
#include "runtime/task/task_context.hpp"
#include "runtime/worker/attempt_runner.hpp"

#include <caf/actor_addr.hpp>
#include <caf/atom.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <chrono>
#include <cstdint>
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
  std::shared_ptr<const proto::TaskSpec> spec;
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

  pull_state state_to_pull() const;

  void on_assignments(const proto::Assignments& x);

  /// Records that a message sent at *sent* renewed all leases.
  void renewed(std::chrono::nanoseconds sent);

  bool connected() const {
    return link.state == phase::connected;
  }

  // -- steps and their actions (executor_actions.cpp)
  // --------------------------

  /// Passes an event to the pure machines by calling *f*, and performs the
  /// actions that result.
  template <class F>
  void handle(F f) {
    begin_step();
    f();
    perform_actions();
  }

  /// Reads the clocks and the state of the node into `step`.
  void begin_step();

  void perform_actions();

  void perform(worker_actions::start_run& x);

  void perform(worker_actions::stop_run& x);

  void perform(worker_actions::request_checkpoint& x);

  void perform(worker_actions::confirm_checkpoint& x);

  void perform(worker_actions::release_attempts& x);

  void perform(worker_actions::load_chunk& x);

  void perform(worker_actions::save_chunk& x);

  void perform(worker_actions::announce_slots& x);

  void perform(worker_actions::schedule_flush& x);

  void perform(worker_actions::write_log& x);

  /// Returns the control of an attempt; null if it has ended or only sleeps.
  run_control* control_of(const attempt_key& key);

  void on_run_event(run_event x);

  void on_pause_over(const pause_over& x);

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

  /// Null until `init`.
  std::unique_ptr<attempt_runner> runner;

  worker_step step;

  /// The attempts that have started and not ended; null for the kind "sleep".
  std::unordered_map<attempt_key, run_control_ptr> controls;

  /// Ends that an earlier incarnation saved, until a manager knows them.
  last_words inherited;

  /// Number of ends saved for the next incarnation since the last welcome.
  size_t kept = 0;

  connection link;

  /// When exclusive attempts must stop, for their threads.
  std::shared_ptr<lease_end> exclusive_end;

  /// Highest number of shards that a manager has named.
  uint32_t shards = 1;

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
