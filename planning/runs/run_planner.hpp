// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "planning/runs/job_makers.hpp"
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
  /// Maximum size of each list in a plan. An entry of the log has room for
  /// twice these bytes.
  batch_limit batch{};
  /// Unanswered turns at which no more are proposed; the same for ends.
  batch_limit window{4'000, size_t{4} << 20};
  /// The option `task.max_payload`.
  size_t max_payload_bytes = size_t{1} << 20;
};

/// What a leader proposes for the runs of its shard.
struct run_plan {
  std::vector<job_turn> turns;
  /// Runs whose jobs have all ended, or that do not start.
  proto::FinishCommand ends;
  /// The same runs, except those that start again: triggers may wait for them.
  std::vector<proto::RunEnd> ended;
  /// Runs that must make way for a later one of the same trigger.
  std::vector<task_id> replaced;
  /// Runs that have not started within the time that their trigger allows.
  std::vector<task_id> late;
  /// Runs that wait for other runs, and whose rows do not say so yet.
  proto::QueueCommand queued;
  /// The run at which the view failed. The rest of the plan is valid.
  std::optional<task_id> unreadable;
  /// Sizes to report to the planner once the proposals are answered.
  batch_size turns_size;
  batch_size ends_size;
  /// There is more to do: call `next` again.
  bool more = false;
};

/// Decides for the runs of a shard. Everything it knows comes from the tables,
/// so a new leader decides the same. Its proposals name the round of the run,
/// and the tables refuse them once that round has ended, so proposing something
/// twice or late does no harm.
///
/// Products take turns.
class run_planner {
public:
  explicit run_planner(const run_limits& limits);

  // -- modifiers --------------------------------------------------------------

  /// Reads which runs are under way.
  void begin(const table_view& view);

  /// Records that a run has something to decide.
  /// @param job Sequence number of its job that has ended or was proposed; 0 if
  ///            the run itself has changed.
  void changed(const task_id& run, uint64_t job);

  /// Decides on the next batch of jobs and ends.
  run_plan next(const table_view& view);

  /// Takes the reply to the turns of a plan. A job fails only if it was refused
  /// for a fault of its own.
  /// @returns Arguments for `changed`, which retry the other refused turns.
  std::vector<std::pair<task_id, uint64_t>>
  turns_answered(const std::vector<job_turn>& turns, const batch_size& size,
                 const proto::Reply& reply);

  /// Records that the ends of a plan were accepted or refused.
  void ends_answered(const batch_size& size) {
    ends_.answered(size);
  }

  /// Returns the runs that have timed out, and the jobs that always run and
  /// timed out while they waited; one batch at most. Also finds the runs that
  /// are too late, and repeats what may have been lost: call `next` afterwards.
  std::vector<task_id> overdue(const table_view& view, const group_time& now);

  // -- properties -------------------------------------------------------------

  size_t size() const {
    return runs_.size();
  }

  /// Returns whether `next` can do anything before another answer arrives.
  bool has_more() const;

private:
  enum class punctuality : uint8_t { open, late, settled };

  struct live_run {
    /// `nullopt` if it must be read.
    std::optional<run_graph> graph;
    /// Why the run, or one that it is part of, cannot go on; null if it can.
    std::shared_ptr<const std::string> fault;
    /// Number of turns since the graph was read.
    size_t turns = 0;
    /// Number of its turns that are not answered yet.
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
    /// Places that the run needs, taken in this order.
    std::vector<run_places::limit> places;
    /// Rule for overlapping runs, if the first place is that of a trigger.
    proto::Overlap overlap = proto::OVERLAP_ALLOW;
    /// Time in which a job must start; 0 means no limit.
    int64_t within_ms = 0;
    /// What has become of that limit.
    punctuality start = punctuality::open;
    /// The round ends without a turn.
    bool is_dropped = false;
    /// The run, or something that it is part of, is paused.
    bool is_held = false;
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

  /// Returns the rules of the jobs; none if it finds a fault, which it records.
  std::vector<run_graph::rule> rules_of(const task_id& id,
                                        const job_maker& maker, live_run& run);

  void load(const table_view& view, const task_id& id, live_run& run);

  /// @param row Current row of the run.
  void refresh(const table_view& view, const task_id& id, proto::TaskRow row,
               live_run& run);

  /// Decides on jobs of one run.
  void plan(const table_view& view, const task_id& id, run_plan& out);

  void plan_turns(const table_view& view, const task_id& id, live_run& run);

  /// Ends a run, or postpones that while too many ends are waiting.
  void plan_end(const table_view& view, const task_id& id, const live_run& run);

  void push(job_turn x);

  /// Returns whether this call of `next` may take on more.
  bool has_room() const;

  /// Queues a run for its turn.
  void enqueue(const task_id& id, live_run& run);

  void forget(run_map::iterator run);

  /// Records that a run which was under way at the start has been read.
  void was_read(const task_id& id);

  /// Returns the next run that has something to decide.
  std::optional<task_id> take_next();

  // -- runs that have not begun (run_planner_waits.cpp) -----------------------

  static void set_places(const proto::FlowRun& x, live_run& run);

  bool has_places(const task_id& id, const live_run& run) const;

  /// Takes the places that are the run's due, or gives up those it cannot use.
  /// @returns whether it has all of them.
  bool take_places(const task_id& id, live_run& run);

  /// Lets other runs pass.
  void step_aside(const task_id& id, const live_run& run);

  void leave_places(const task_id& id, live_run& run);

  /// Gives a turn to the runs that may take a place of this one's kind.
  void wake_next(const live_run& run);

  /// Decides what to do with a run that lacks a place.
  void plan_wait(const table_view& view, const task_id& id, live_run& run,
                 run_plan& out);

  /// Applies the trigger's rule to a run that other runs of it keep waiting.
  void overlap(const task_id& id, live_run& run, run_plan& out);

  /// Finds out whether a run is too late.
  static void check_within(const table_view& view, const task_id& id,
                           live_run& run, const group_time& now);

  /// Checks `within`, and repeats what was proposed for a waiting run.
  void check_wait(const table_view& view, const task_id& id, live_run& run,
                  const group_time& now);

  // -- member variables -------------------------------------------------------

  run_limits limits_;

  /// The tables can record that runs wait, and cancel those that are late.
  bool records_waits_ = false;

  run_map runs_;

  /// Runs that have something to decide, by product.
  std::map<uint32_t, std::deque<task_id>> waiting_;

  /// Product that had its turn last.
  uint32_t last_product_ = 0;

  /// Runs that were under way at the start and have not been read yet.
  std::set<task_id> unread_;

  run_places places_;

  job_makers makers_;

  batch_queue<job_turn> turns_;

  batch_queue<planned_end> ends_;

  /// Runs that wait for room in `ends_`.
  std::vector<task_id> postponed_;

  /// Rows and bytes that this call of `next` has handled.
  batch_size work_;
};

} // namespace coppice
