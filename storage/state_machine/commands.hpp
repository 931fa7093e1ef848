// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/error.hpp"
#include "runtime/health/node_entry.hpp"
#include "runtime/task/task_id.hpp"
#include "runtime/task/task_state.hpp"
#include "storage/rows/dependency_rows.hpp"
#include "storage/rows/share_rows.hpp"
#include "storage/rows/task_counts.hpp"
#include "storage/rows/task_index.hpp"
#include "storage/rows/task_tables.hpp"
#include "storage/state_machine/state_machine.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

// Shared by the commands of the state machine. For them only.

namespace coppice::state_machine {

/// End of the year 9999. However wrong a clock is, sums of times and pauses
/// must not overflow.
inline constexpr int64_t max_time_ms = 253'402'300'799'999;

/// What a command changes besides the rows that it names.
struct side_effects {
  /// Distributed jobs and runs that the command affects: each change of a part
  /// also changes the row of its job or run. Written at the end of the command.
  std::map<task_id, proto::TaskRow> jobs;

  /// Queues from which more can be leased than before.
  google::protobuf::RepeatedPtrField<proto::ReadyQueue> ready;

  /// Runs that may have something to decide.
  google::protobuf::RepeatedPtrField<proto::RunNews> runs;

  /// Counts of ended tasks.
  ended_works ended;

  /// Format of the tables, once it has been read.
  std::optional<uint32_t> format{};

  lease_changes leases{};

  usage_rows usage{};

  index_changes index{};

  /// See `Command.by`.
  std::optional<std::string> by{};
  /// Whether any task of the shard waits for another, once that has been read.
  std::optional<bool> has_dependencies{};

  /// See `RetryCommand`.
  bool takes_back_idle = false;

  /// Those of `Command.late_pieces` that wait for their turns.
  std::set<task_id> undecided_pieces{};
};

/// What a command is applied to.
struct context {
  table_view& view;

  /// State time of the entry, for spans.
  int64_t now_ms;

  /// Date of the entry, for users.
  int64_t date_ms;

  side_effects& effects;
};

// -- the commands -------------------------------------------------------------

void apply_submit(context ctx, const proto::SubmitCommand& command,
                  proto::SubmitOutcome& outcome);

void apply_lease(context ctx, const proto::LeaseCommand& command,
                 proto::LeaseOutcome& outcome);

void apply_finish(context ctx, const proto::FinishCommand& command,
                  proto::FinishOutcome& outcome);

void apply_launch_gang(context ctx, const proto::LaunchGangCommand& command);

void apply_piece_turns(context ctx, const proto::PieceTurnsCommand& command,
                       proto::PieceTurnsOutcome& outcome);

void apply_cancel(context ctx, const proto::CancelCommand& command,
                  proto::CancelOutcome& outcome);

void apply_retry(context ctx, const proto::RetryCommand& command,
                 proto::RetryOutcome& outcome);

void apply_task_change(context ctx, const proto::ChangeCommand& command,
                       proto::ChangeOutcome& outcome);

/// Returns whether the format has members, and owners of definitions.
bool keeps_people(context ctx);

void apply_person(context ctx, const proto::PersonCommand& command,
                  proto::PersonOutcome& outcome);

void apply_access(context ctx, const proto::AccessCommand& command);

void apply_announced(context ctx, const proto::AnnouncedCommand& command);

void apply_lift_rules(context ctx, const proto::LiftRulesCommand& command);

void apply_hold(context ctx, const proto::HoldCommand& command,
                proto::HoldOutcome& outcome);

void apply_wake(context ctx, const proto::WakeCommand& command,
                proto::WakeOutcome& outcome);

void apply_queue(context ctx, const proto::QueueCommand& command,
                 proto::QueueOutcome& outcome);

void apply_checkpoint(context ctx, const proto::CheckpointCommand& command,
                      proto::CheckpointOutcome& outcome);

void apply_register(context ctx, const proto::RegisterCommand& command,
                    proto::RegisterOutcome& outcome);

void apply_forget(context ctx, const proto::ForgetCommand& command,
                  proto::ForgetOutcome& outcome);

void apply_attach_files(context ctx, const proto::AttachFilesRequest& command,
                        proto::FilesOutcome& outcome);

/// For a command with a *log_size*.
void apply_attach_log(context ctx, const proto::AttachFilesRequest& command,
                      proto::FilesOutcome& outcome);

/// Returns whether more output of a task may be kept, and counts the output of
/// a piece in its job.
bool book_log_bytes(context ctx, const task_id& id, const proto::TaskRow& row,
                    uint64_t bytes);

void apply_remove_outputs(context ctx,
                          const proto::RemoveOutputsRequest& command,
                          proto::FilesOutcome& outcome);

// Only for the group "files".

void apply_store_files(context ctx, const proto::StoreFilesCommand& command,
                       proto::FilesOutcome& outcome);

void apply_sweep_files(context ctx, const proto::SweepFilesCommand& command);

// Only for the cluster group.

void apply_found_files(context ctx, const proto::ShardRow& command,
                       proto::FilesOutcome& outcome);

void apply_manager(context ctx, const proto::ManagerRow& command,
                   proto::ManagerOutcome& outcome);

void apply_shard(context ctx, const proto::ShardRow& command,
                 proto::ShardOutcome& outcome);

void apply_product(context ctx, const proto::ProductCommand& command,
                   proto::ProductOutcome& outcome);

void apply_node(context ctx, const proto::NodeCommand& command,
                proto::NodeOutcome& outcome);

void apply_note(context ctx, const proto::NoteCommand& command,
                proto::NoteOutcome& outcome);

void apply_token(context ctx, const proto::TokenCommand& command,
                 proto::TokenOutcome& outcome);

void apply_trust(context ctx, const proto::TrustCommand& command,
                 proto::TrustOutcome& outcome);

void apply_service(context ctx, const proto::ServiceCommand& command,
                   proto::ServiceOutcome& outcome);

void apply_regeneration(context ctx, const proto::RegenerationCommand& command,
                        proto::RegenerationOutcome& outcome);

void apply_definition(context ctx, const proto::DefinitionCommand& command,
                      proto::DefinitionOutcome& outcome);

// Only for shards: journals.cpp.

void apply_journal(context ctx, const proto::JournalCommand& command,
                   proto::JournalOutcome& outcome);

// -- rows of tasks ------------------------------------------------------------

/// Returns the row of a task as this command has left it.
std::optional<proto::TaskRow> load_task(context ctx, const task_id& id);

void store_task(context ctx, const task_id& id, const proto::TaskRow& row);

// -- distributed jobs, runs and their parts: parts.cpp ------------------------

/// Returns the row of the distributed job or run that a task is part of, to be
/// changed; null if there is none.
proto::TaskRow* find_whole(context ctx, const task_id& id,
                           const proto::TaskRow& row);

/// Counts a task in the job or run that it is part of when it enters its state,
/// or removes it from that count when it leaves the state.
void count_part(context ctx, const task_id& id, const proto::TaskRow& row,
                bool enters);

/// Returns whether anything that the task is part of is paused, or waits for
/// its dependencies.
bool is_held(context ctx, const task_id& id, const proto::TaskRow& row);

/// Begins the next round of a distributed job or a run.
/// @param all Run all pieces that did not succeed. Otherwise only those run
///            that are queued one by one.
void begin_round(context ctx, const task_id& id, proto::TaskRow& row, bool all);

/// Creates the row of a part that has none: it is as old as its id, and none of
/// its attempt numbers was used before a restore.
proto::TaskRow new_part(context ctx, const task_id& whole_id,
                        const proto::TaskRow& whole);

/// Returns the current round of a distributed job or run, which ends now.
proto::Attempt ending_round(context ctx, const proto::TaskRow& row);

/// Pauses or resumes the waiting parts, as the rows above them say.
void hold_parts(context ctx, const task_id& id);

/// Moves a waiting task to where it must wait after something that it is part
/// of was paused or resumed.
void place_again(context ctx, const task_id& id, proto::TaskRow& row);

/// Takes the next step of each distributed job that the command affects, and
/// writes the rows of all affected jobs and runs.
void continue_wholes(context ctx);

// -- dependencies between tasks: dependencies.cpp -----------------------------

/// Returns the dependencies of a new task.
/// @returns `invalid_argument` if one names a task that it cannot wait for.
result<std::vector<dependency_edge>>
find_dependencies(context ctx, const proto::SubmitCommand::Item& item);

void add_dependencies(context ctx, const task_id& id, proto::TaskRow& row,
                      std::vector<dependency_edge> xs);

/// Queues the tasks that waited only for *id*, which has ended.
void release_dependants(context ctx, const task_id& id,
                        const proto::TaskRow& ended);

/// Makes the tasks that depend on *id* wait again, because it is retried.
void hold_dependants(context ctx, const task_id& id);

// -- distributed jobs: jobs.cpp -----------------------------------------------

/// More pieces of a job are queued when fewer than this wait.
inline constexpr uint32_t few_waiting = 500;

/// Returns the row of a piece that has never been queued.
proto::TaskRow new_piece(context ctx, const task_id& job_id,
                         const proto::TaskRow& job);

/// Ends the round of a job whose pieces have all ended.
/// @param skipped See `PieceTurnsCommand`.
void end_job(context ctx, const task_id& id, proto::TaskRow& row,
             proto::Reason skipped = proto::REASON_UNSPECIFIED);

/// Cancels a job whose pieces run, and those of them that wait.
/// @returns CANCELLED, or LEASED if nodes must stop some first.
proto::TaskState cancel_job(context ctx, const task_id& id);

/// Returns the waiting pieces: as many as the row of the job counts.
std::vector<task_id> waiting_pieces(context ctx, const task_id& id,
                                    const proto::TaskRow& row);

/// Ends the waiting pieces. They run again in the next round.
void end_waiting_pieces(context ctx, const task_id& id,
                        const proto::TaskRow& job, proto::Reason why);

/// Gives rows to the `late_pieces` of a command, if their jobs can have any.
void add_late_pieces(context ctx, const proto::Command& command);

/// Takes the next step of a job whose pieces run.
void continue_job(context ctx, const task_id& id, proto::TaskRow& row);

// -- gangs: gangs.cpp ---------------------------------------------------------

/// Returns whether *item* names a different, registered node for each rank.
bool has_nodes_for_ranks(context ctx, const proto::TaskRow& row,
                         const proto::LeaseCommand::Item& item);

/// Leases the other ranks of a gang whose rank 0 has just been leased.
void lease_ranks(context ctx, const task_id& id, proto::TaskRow& row,
                 const proto::LeaseCommand::Item& item);

/// Records the end of a rank whose lease has been removed. The last one ends
/// the attempt of its gang.
void end_rank(context ctx, const task_id& id, proto::TaskRow& row,
              const proto::FinishCommand::Item& item,
              std::string_view node_name, proto::FinishOutcome::Item& out);

/// Adds the leases that must be stopped to cancel a task that is not split.
void add_leases_to_stop(const task_id& id, const proto::TaskRow& row,
                        proto::CancelOutcome::Item& out);

/// Gives a row the number of nodes of its class.
void set_nodes(proto::TaskRow& row, uint32_t nodes);

// -- runs of flows: runs.cpp, run_queue.cpp and run_rounds.cpp ----------------

/// Records that a run has something to decide.
/// @param job Its job that has ended; 0 if the run itself has changed.
void tell_run(context ctx, const task_id& run, uint64_t job = 0);

/// Makes an ended job get new pieces, if it has any.
void drop_pieces(context ctx, const task_id& id, proto::TaskRow& row);

/// Ends the wait of a run for other runs: its timeout passes again.
void end_wait(context ctx, proto::TaskRow& run);

/// A job of a run on which a decision was made.
struct decided_job {
  task_id id;
  proto::TaskRow row;
  /// Before this turn, it had pieces that had not succeeded.
  bool has_unfinished_pieces = false;
};

/// Gives a job its turn. Its row has no state then.
/// @returns `nullopt` if the run has gone on without it.
std::optional<decided_job> begin_turn(context ctx, const task_id& run,
                                      const proto::JobTurn& turn);

/// Ends a job or piece without running it.
/// @param problem Only for BAD_INPUT, which counts as a failure.
void skip_part(context ctx, const task_id& id, proto::TaskRow& row,
               proto::Reason why, const proto::TaskError& problem = {});

/// Ends the round of a run whose jobs have all ended, as *item* says.
/// @returns Whether the round has ended: false if a job still waits or runs.
bool end_run(context ctx, const task_id& id, proto::TaskRow& row,
             const proto::FinishCommand::Item& item);

/// Cancels the jobs of a run, except those that always run.
/// @param now Cancels those, too.
/// @param why See `CancelCommand`.
void cancel_run(context ctx, const task_id& id, bool now, proto::Reason why,
                proto::CancelOutcome::Item& out);

/// Begins the next round of a run and of all runs that contain it, even if they
/// are under way: all jobs that are not up to date are decided again.
/// @param only See `JobRow`.
/// @returns Number of the round. It has not begun if the run is within another
///          one that must decide on it first.
uint32_t begin_next_round(context ctx, const task_id& run, bool only);

/// Records that a job of a run that has ended must run again.
void request_rerun(context ctx, const task_id& id, proto::TaskRow& row,
                   proto::JobWish how);

/// Drops the checkpoints of a task that has ended. If it is a piece that has
/// succeeded, its job treats it like a cancelled one from then on.
void start_over(context ctx, const task_id& id, proto::TaskRow& row);

/// Runs jobs of a run again, or leaves them out.
void retry_jobs(context ctx, const proto::RetryCommand& command,
                proto::RetryOutcome::Item& out);

/// Returns whether the run of a job has begun another round since the job did:
/// then the job is not tried again, but decided again.
bool is_overtaken(context ctx, const task_id& id, const proto::TaskRow& row);

/// Ends a waiting job, so that it is decided again.
void take_back(context ctx, const task_id& id, proto::TaskRow& row);

// -- pools: pools.cpp ---------------------------------------------------------

/// Returns whether every pool of a task has a free place.
bool has_place(context ctx, const task_id& id, const proto::TaskRow& row);

/// Counts a leased task in its pools, or removes it from them.
void count_in_pools(context ctx, const task_id& id, const proto::TaskRow& row,
                    bool enters);

// -- shared by several commands -----------------------------------------------

/// Writes the next version of a node's row, and appends an event if there is
/// one.
/// @returns The new row.
node_entry write_node(context ctx, node_entry row,
                      std::optional<proto::Event> event);

/// Writes the row of a service as the newest one.
/// @param head Head of the services before the change.
/// @returns The new row.
proto::ServiceRow write_service(context ctx, proto::ServicesHead head,
                                proto::ServiceRow row);

/// Appends an event, and erases the oldest one if there are too many.
uint64_t write_event(context ctx, proto::Event event);

/// Counts the events and stores their keys, for tables that get format 9.
void index_events(table_view& view);

/// Migrates the tables to a format, unless they have it or a later one.
void raise_format(table_view& view, uint32_t next);

/// Caches the last node that was looked up: the items of a batch mostly name
/// the same one. Only for use within a command that changes no node.
class node_memo {
public:
  explicit node_memo(const table_view& view) : view_(view) {
    // nop
  }

  /// Returns the number of the node, or 0 if it is not registered with exactly
  /// that incarnation.
  uint32_t find(std::string_view name, uint64_t incarnation);

  /// Returns what `find_node` returns.
  const std::optional<node_registration>& find(std::string_view name);

private:
  const table_view& view_;

  std::string name_;

  std::optional<node_registration> found_;
};

/// Moves a task to its next state.
void change_state(context ctx, const task_id& id, proto::TaskRow& row,
                  proto::TaskState to);

/// Leases a waiting task that was removed from the tables of waiting tasks, and
/// writes its row.
/// @param node Number of the node; 0 if the group itself holds the lease.
void start_attempt(context ctx, const task_id& id, proto::TaskRow& row,
                   uint32_t node, uint64_t incarnation);

/// Ends the current attempt of a leased task as *item* says, decides what
/// follows, and writes all rows.
/// @param node_name Name of the node that held the lease.
void end_attempt(context ctx, const task_id& id, proto::TaskRow& row,
                 const proto::FinishCommand::Item& item,
                 std::string_view node_name, proto::FinishOutcome::Item& out);

/// Does the same for a task whose leases have all been removed.
void conclude_attempt(context ctx, const task_id& id, proto::TaskRow& row,
                      const proto::FinishCommand::Item& item,
                      std::string_view node_name,
                      proto::FinishOutcome::Item& out);

/// Stores how the current attempt has ended, and decides nothing.
proto::Attempt record_attempt(context ctx, const task_id& id,
                              const proto::TaskRow& row,
                              const proto::FinishCommand::Item& item,
                              std::string_view node_name);

/// Returns the warning that a job of a run, or its piece, inherits.
std::string inherited_warning(context ctx, const task_id& id,
                              const proto::TaskRow& row);

/// Records the time of a change to a task.
void touch(context ctx, proto::TaskRow& row);

/// Returns the entry of a task in its queue.
queued_task to_queued(const task_id& id, const proto::TaskRow& row);

/// Puts a task into the queue or makes it sleep: until *due_ms*, until its
/// date, or until a user resumes it. A distributed job or a run begins a round
/// instead of being queued.
void enter_waiting(context ctx, const task_id& id, proto::TaskRow& row,
                   int64_t due_ms = 0);

/// Puts a waiting task into the tables that its row calls for.
void put_waiting(context ctx, const task_id& id, const proto::TaskRow& row);

/// Returns until when a waiting task would sleep if it were not paused; 0 if it
/// would not.
int64_t due_if_resumed(context ctx, const proto::TaskRow& row);

/// Makes the retry policy of a task count from zero.
void forget_tries(proto::TaskRow& row);

/// Makes the leader read the whole queue of a waiting task again.
void announce_queue(context ctx, const task_id& id, const proto::TaskRow& row);

/// Explains why a task cannot be retried.
/// @param is_fresh Without its checkpoints.
std::optional<error> why_not_retried(context ctx, const task_id& id,
                                     bool is_fresh);

/// Queues an ended task again, with fresh tries.
void queue_again(context ctx, const task_id& id, proto::TaskRow& row);

/// Removes a waiting task from the table in which it waits.
void leave_waiting(context ctx, const task_id& id, const proto::TaskRow& row);

/// Puts a task that nobody holds into its final state.
void end_task(context ctx, const task_id& id, proto::TaskRow& row,
              proto::TaskState state, proto::Reason reason);

/// Counts a refused report in the row of its node.
void count_fenced(context ctx, std::string_view node_name);

task_id to_id(const proto::TaskRef& x);

void set_id(proto::TaskRef& to, const task_id& x);

void set_error(proto::Error& to, ec code, std::string message);

/// Returns progress without the parts that exceed what a row may hold.
proto::Progress bounded(const proto::Progress& x);

// -- last runs ----------------------------------------------------------------

/// Records the last runs of *command*, and forgets those of what it removes.
/// @pre Its definitions have been changed.
void change_last_runs(context ctx, const proto::DefinitionCommand& command);

// -- what becomes of the work of an attempt (attempt_work.cpp) ----------------

/// Erases all checkpoints of a task, and discards the work that nodes have of
/// it.
void drop_checkpoints(context ctx, const task_id& id, proto::TaskRow& row);

/// Keeps a copy of the current checkpoint that users can still fetch.
void set_checkpoint_aside(context ctx, const task_id& id);

/// Leases a waiting task to a node that has offered work for it, if that is
/// usable.
bool accept_offer(context ctx, proto::TaskRow& row,
                  const proto::WorkOffer& offer, std::string_view node_name,
                  uint32_t node, uint64_t incarnation);

/// Records in *out* what it has taken over, and that this work was not lost.
void record_takeover(context ctx, const task_id& id, const proto::TakenOver& x,
                     proto::Attempt& out);

/// Returns whether the current attempt of a task has saved something new.
bool has_saved_progress(context ctx, const task_id& id,
                        const proto::TaskRow& row);

/// Returns whether a failure is no try, because the disk of its node was full.
bool is_disks_fault(context ctx, const proto::TaskRow& row,
                    const proto::FinishCommand::Item& item);

/// Sets `TaskRow::futile_restarts`, and updates the list of such tasks.
void set_futile_restarts(context ctx, const task_id& id, proto::TaskRow& row,
                         uint32_t n);

/// Records what an attempt that did not succeed has lost, and its regeneration.
/// Changes to the task's other checkpoint if the current one may have failed
/// it.
/// @pre The tables have `resume_format`, and *row* is not `touch`ed yet.
void settle_work(context ctx, const task_id& id, proto::TaskRow& row,
                 const proto::FinishCommand::Item& item, proto::Attempt& out);

/// Shows the warning of an attempt in all that its task is part of.
void warn_wholes(context ctx, const task_id& id, const proto::TaskRow& row,
                 const proto::Attempt& x);

// -- finding tasks (task_records.cpp) -----------------------------------------

/// Counts a task under its owner and under the name in *spec*.
/// @param change 1 or -1.
void index_names(context ctx, const task_id& id, const proto::TaskRow& row,
                 std::string_view spec, int change);

/// Moves a task in the index, before *row* changes its state.
void index_state(context ctx, const task_id& id, const proto::TaskRow& row,
                 proto::TaskState to);

// -- changed specs (task_needs.cpp) -------------------------------------------

/// Returns whether a submitted task is within the limits of rows and keys.
bool has_sane_class(const proto::SubmitCommand::Item& x);

proto::ClassRow class_needed_by(const proto::SubmitCommand::Item& x);

/// Returns whether two encoded specs are equal.
bool is_same_spec(std::string_view a, std::string_view b);

/// Returns what rows take from the spec in *x*.
proto::TaskNeeds needs_of(context ctx, const proto::SubmitCommand::Item& x);

/// Records a change that the attempts so far have missed. For a distributed
/// job, call it before raising `spec_revision`.
void outdate_attempts(context ctx, proto::TaskRow& row);

/// Does the same for a piece, if its job has had such a change since the piece
/// got its class.
void inherit_outdated(const proto::TaskRow* job, proto::TaskRow& piece);

/// Gives a task the class of its current spec, if it does not have that yet.
/// @pre It is in no queue, and holds no lease.
void update_needs(context ctx, const task_id& id, proto::TaskRow& row);

/// Makes a piece follow the spec of its job again.
void drop_own_spec(context ctx, const task_id& id, proto::TaskRow& row);

/// Keeps these trees in the store, beside those that the task has.
void add_input_trees(context ctx, const task_id& id,
                     const google::protobuf::RepeatedPtrField<std::string>& xs);

/// Records that a job keeps its progress although its turn has another spec.
/// @pre The old spec is still stored.
void continue_with_spec(context ctx, const task_id& id, proto::TaskRow& row,
                        const proto::SubmitCommand::Item& x);

// -- copies after a failure (failure_copies.cpp) ------------------------------

/// Keeps the files that the current attempt has left, unless the task has a
/// copy with more work.
void add_failure_copy(context ctx, const task_id& id,
                      proto::CheckpointHead head);

/// Records that the current attempt has failed by itself.
/// @returns The task's copy, if it has one.
std::optional<proto::FailureCopy>
count_failure_for_copy(context ctx, const task_id& id,
                       const proto::TaskRow& row);

/// Decides what the attempt that has just been leased starts from. A copy has
/// the task's checkpoint as its `before`.
std::optional<proto::CheckpointHead>
choose_checkpoint(context ctx, const task_id& id, const proto::TaskRow& row);

// -- rules for the next node (node_rules.cpp) ---------------------------------
// The task must be in no queue, and hold no lease.

/// Saves the last try of a task for another node, if all its tries have failed
/// on the node of this attempt.
void avoid_failing_node(context ctx, const task_id& id, proto::TaskRow& row,
                        const proto::FinishCommand::Item& item,
                        std::chrono::milliseconds total_timeout);

/// Protects the managers from a task whose function has crashed a node.
void avoid_managers(context ctx, const task_id& id, proto::TaskRow& row,
                    proto::NodeRule::Managers which);

/// Sets `renamed_ms` in *out* if *spec* names other files than the stored one.
void note_renamed_files(context ctx, const task_id& id, std::string_view spec,
                        proto::ChangeRow& out);

/// Binds a task to the node of the attempt *last*, if only its folder has files
/// that a change has named.
void prefer_node_with_named_files(context ctx, const task_id& id,
                                  proto::TaskRow& row,
                                  const proto::Attempt& last);

/// Does the same for the latest attempt, and also if its command has succeeded,
/// and the next attempt may be able to store the outputs from there.
void prefer_node_with_outputs(context ctx, const task_id& id,
                              proto::TaskRow& row);

/// Gives a task its usual class back.
void end_node_rule(context ctx, const task_id& id, proto::TaskRow& row);

// -- memory (memory.cpp) ------------------------------------------------------

/// Raises the address space limit of the next attempt.
void grow_memory(context ctx, const task_id& id, proto::TaskRow& row);

/// Sets the RAM of the next attempt above that of its spec, with its class.
void set_grown_ram(context ctx, const task_id& id, proto::TaskRow& row,
                   uint64_t bytes);

/// Gives the next attempt more RAM, if its spec allows. That changes its class.
/// @pre The task is in no queue.
void grow_ram(context ctx, const task_id& id, proto::TaskRow& row);

/// Records in its distributed job what an attempt of a piece has used.
void count_usage(context ctx, const task_id& id, const proto::TaskRow& row,
                 const proto::Attempt& x);

// -- accounts (accounts.cpp) --------------------------------------------------

/// Returns whether the tables have `sharing_format`.
bool keeps_accounts(context ctx);

void read_author(context ctx, const proto::Command& command);

/// Records what the author of the command did to a task, if a user sent it.
void sign_action(context ctx, const task_id& id, proto::TaskAction::Kind kind,
                 std::string_view what = {});

/// Counts the end of an attempt.
/// @param row Still as it was leased.
void account_for_end(context ctx, const task_id& id, const proto::TaskRow& row,
                     const proto::FinishCommand::Item& item);

/// Writes what the command has counted.
void store_accounts(context ctx);

} // namespace coppice::state_machine
