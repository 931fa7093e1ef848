// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/runs/foreign_runs.hpp"
#include "planning/runs/job_makers.hpp"
#include "planning/runs/piece_planner.hpp"
#include "planning/runs/run_proposals.hpp"
#include "proto/api.pb.h"
#include "runtime/flow/batch_queue.hpp"
#include "runtime/flow/job_maker.hpp"
#include "runtime/flow/run_graph.hpp"
#include "runtime/flow/run_places.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/tables/table_view.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace coppice {

/// Limits on what a `run_planner` proposes.
struct run_limits {
  /// Maximum size of each list in a plan. A log entry can hold twice as many
  /// bytes.
  batch_limit batch{};
  /// Limit on job starts that are proposed but not answered yet. The same limit
  /// applies separately to the ends of runs.
  batch_limit window{4'000, size_t{4} << 20};
  /// The option `task.max_payload`.
  size_t max_payload_bytes = size_t{1} << 20;
  /// Maximum number of pieces of a job with piece turns that wait for a node.
  uint32_t waiting_pieces = 1'000;
};

/// What a leader proposes for the runs of its shard.
struct run_plan {
  /// Decisions to start or skip jobs.
  std::vector<job_turn> turns;
  /// Decisions on pieces; see `piece_planner`.
  std::vector<piece_batch> pieces;
  /// Runs whose jobs have all ended, or that do not start.
  proto::FinishCommand ends;
  /// The runs in *ends* that are not retried, described for the triggers that
  /// may wait for them.
  std::vector<proto::RunEnd> ended;
  /// Runs to cancel because a later run of the same trigger replaces them.
  std::vector<task_id> replaced;
  /// The same for runs in other shards.
  std::vector<task_id> replaced_elsewhere;
  /// Queries for the runs that other shards have.
  std::vector<foreign_runs::query> queries;
  /// Runs that have not started within the time that their trigger allows.
  std::vector<task_id> late;
  /// Runs that wait for other runs, and are not marked as queued in the tables
  /// yet.
  proto::QueueCommand queued;
  /// The run whose rows could not be read. The rest of the plan is valid.
  std::optional<task_id> unreadable;
  /// Sizes to report to the planner once the proposals are answered.
  batch_size turns_size;
  batch_size ends_size;
  /// There is more to do: call `next` again.
  bool more = false;
};

/// Decides which jobs of a shard's runs start, and when the runs end. All its
/// state comes from the tables, so a new leader decides the same. Each proposal
/// names the round of its run, and the tables refuse it once that round has
/// ended, so duplicate or late proposals are harmless.
///
/// Products are served round-robin.
class run_planner {
public:
  explicit run_planner(const run_limits& limits);

  // -- modifiers --------------------------------------------------------------

  /// Loads the list of active runs from the tables.
  void begin(const table_view& view);

  /// Records that a run has changed and must be planned again.
  /// @param job Sequence number of its job that has ended or was proposed; 0 if
  ///            the run itself has changed.
  void changed(const task_id& run, uint64_t job);

  /// Records a change that the state machine has reported.
  void changed(const proto::RunNews& x);

  /// Decides on the next batch of jobs and ends.
  run_plan next(const table_view& view);

  /// Processes the reply to `run_plan::turns`. A refused job fails only if the
  /// job itself is invalid.
  /// @returns Arguments for `changed`, which retry the other refused turns.
  std::vector<std::pair<task_id, uint64_t>>
  turns_answered(const std::vector<job_turn>& turns, const batch_size& size,
                 const proto::Reply& reply);

  /// Records that the ends of a plan were accepted or refused.
  void ends_answered(const batch_size& size) {
    ends_.answered(size);
  }

  /// Processes the reply to one of `run_plan::queries`.
  void query_answered(const table_view& view, uint32_t product,
                      const proto::Reply& reply);

  /// Returns up to one batch of timed-out tasks: runs, and waiting jobs with
  /// `run_if` ALWAYS. Also finds runs that missed their start deadline, and
  /// schedules proposals again that may have been lost: call `next` afterwards.
  std::vector<task_id> overdue(const table_view& view, const group_time& now);

  piece_planner& pieces() {
    return pieces_;
  }

  // -- properties -------------------------------------------------------------

  size_t size() const {
    return runs_.size();
  }

  /// Returns whether `next` can do anything before another answer arrives.
  bool has_more() const;

private:
  /// The state of a run's `within` deadline: not reached yet, missed, or no
  /// longer relevant.
  enum class start_deadline_state : uint8_t { open, late, settled };

  struct live_run {
    /// `nullopt` if the run must be loaded from the tables.
    std::optional<run_graph> graph;
    /// Why the run, or a run that contains it, cannot continue; null if it can.
    std::shared_ptr<const std::string> fault;
    /// Number of job decisions since the graph was loaded.
    size_t turns = 0;
    /// Number of job decisions that are proposed but not answered yet.
    size_t unanswered = 0;
    id_range jobs;
    /// Row of the run, as last read.
    proto::TaskRow row;
    /// Jobs that must be read again.
    std::set<uint32_t> touched;
    /// Jobs that always run.
    std::vector<uint32_t> always;
    /// Maximum duration of the run; 0 means no limit.
    int64_t timeout_ms = 0;
    uint32_t attempts = 1;
    /// The concurrency limits, of its trigger and its flow, under which the run
    /// needs a place. Places are taken in this order.
    std::vector<run_places::limit> places;
    /// Rule for overlapping runs, if the first place is that of a trigger.
    proto::Overlap overlap = proto::OVERLAP_ALLOW;
    /// Time in which a job must start; 0 means no limit.
    int64_t within_ms = 0;
    /// Whether the run has met or missed *within_ms*.
    start_deadline_state start = start_deadline_state::open;
    /// The current round ends without starting any job.
    bool is_dropped = false;
    /// The run, or something that it is part of, is paused or waits for a
    /// dependency.
    bool is_held = false;
    /// The run is for an event.
    bool has_event = false;
    /// The other shards have just answered a query for this run.
    bool is_informed = false;
    /// The run is in `waiting_`.
    bool is_waiting = false;
  };

  struct planned_end {
    proto::FinishCommand::Item item;
    proto::RunEnd news;
  };

  using run_map = std::map<task_id, live_run>;

  // -- jobs and ends (run_planner.cpp) ----------------------------------------

  /// Returns the sequence number of a turn's job, for `changed`.
  uint64_t job_of_turn(const job_turn& x) const;

  /// Returns the rules of a run's jobs. If the flow is invalid or damaged, sets
  /// `run.fault` and returns none.
  std::vector<run_graph::rule> rules_of(const task_id& id,
                                        const job_maker& maker, live_run& run);

  /// Returns the record of a job, and passes the job on if it has piece turns.
  job_record read_job(const table_view& view, const task_id& id,
                      const proto::TaskRow& row);

  void load(const table_view& view, const task_id& id, live_run& run);

  /// @param row Current row of the run.
  void refresh(const table_view& view, const task_id& id, proto::TaskRow row,
               live_run& run);

  /// Decides on jobs of one run.
  void plan(const table_view& view, const task_id& id, run_plan& out);

  /// Plans to start or skip the jobs of *run* whose dependencies are decided.
  void plan_turns(const table_view& view, const task_id& id, live_run& run);

  /// Ends a run, or postpones that while too many ends are waiting.
  void plan_end(const table_view& view, const task_id& id, const live_run& run);

  void push(job_turn x);

  /// Returns whether the current call of `next` may do more work.
  bool has_room() const;

  /// Queues a run to be planned.
  void enqueue(const task_id& id, live_run& run);

  void forget(run_map::iterator run);

  /// Removes a run from `unread_`. After the last one, wakes the queued runs.
  void was_read(const task_id& id);

  /// Removes and returns the next run from `waiting_`, round-robin by product.
  std::optional<task_id> take_next();

  // -- runs that have not begun (run_planner_waits.cpp) -----------------------

  /// Records which limits on concurrent runs apply to *run*: its trigger's and
  /// its flow's.
  static void set_places(const proto::FlowRun& x, live_run& run);

  /// Returns whether every limit on concurrent runs admits *run*.
  bool has_places(const task_id& id, const live_run& run) const;

  /// Takes the places under concurrency limits for which the run is next in
  /// line, or releases those that it cannot use.
  /// @returns Whether the run has all places that it needs.
  bool take_places(const table_view& view, const task_id& id, live_run& run);

  /// Prepares a run of a product that has moved for taking its places.
  /// @returns Whether the runs of the other shards are known.
  bool count_foreign_runs(const task_id& id, live_run& run, bool is_informed);

  /// Lets other runs overtake this one in the queues for its places.
  void step_aside(const task_id& id, const live_run& run);

  /// Stops counting *run* against the limits on concurrent runs, and wakes the
  /// runs that wait behind it.
  void leave_places(const task_id& id, live_run& run);

  /// Wakes the next run in line for each of these concurrency limits.
  void wake_next(const std::vector<run_places::limit>& limits);

  /// Decides what to do with a run that a concurrency limit holds back.
  void plan_wait(const table_view& view, const task_id& id, live_run& run,
                 run_plan& out);

  /// Applies the trigger's overlap policy to a run that is blocked by other
  /// runs of the same trigger.
  void overlap(const task_id& id, live_run& run, run_plan& out);

  /// Updates `run.start` according to the run's `within` deadline.
  static void check_within(const table_view& view, const task_id& id,
                           live_run& run, const group_time& now);

  /// Checks the `within` deadline, and plans a waiting run again in case a
  /// proposal for it was lost.
  void check_wait(const table_view& view, const task_id& id, live_run& run,
                  const group_time& now);

  // -- member variables -------------------------------------------------------

  run_limits limits_;

  run_map runs_;

  /// Runs that must be planned, by product.
  std::map<uint32_t, std::deque<task_id>> waiting_;

  /// The product that was served last.
  uint32_t last_product_ = 0;

  /// Runs that were active when `begin` was called and have not been read yet.
  std::set<task_id> unread_;

  run_places places_;

  foreign_runs foreign_;

  job_makers makers_;

  piece_planner pieces_;

  batch_queue<job_turn> turns_;

  batch_queue<planned_end> ends_;

  /// Runs whose end is postponed because `ends_` is full.
  std::vector<task_id> postponed_;

  /// Rows and bytes that this call of `next` has handled.
  batch_size work_;
};

} // namespace coppice
