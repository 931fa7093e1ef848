// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "proto/task.pb.h"
#include "proto/token.pb.h"
#include "runtime/task/task_id.hpp"
#include "storage/tables/table_view.hpp"

#include <algorithm>
#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Typed rows of a shard's tables. Readers take a const view, from
// `tables::read`; only the state machine changes rows. A row that does not
// decode looks absent and becomes the failure of the view (`corrupt_store` with
// table and key), so that the call of `tables` returns it.

namespace coppice {

// -- time ---------------------------------------------------------------------

/// Time at which the last entry was proposed.
struct group_time {
  /// Never goes back. Used to measure spans.
  int64_t state_ms = 0;
  /// Shown to users: Unix time in milliseconds by the leader's wall clock.
  int64_t date_ms = 0;

  friend bool operator==(const group_time&, const group_time&) = default;
};

group_time get_time(const table_view& view);

void put_time(table_view& view, const group_time& x);

/// Returns the format of the tables: see `tables_format`.
uint32_t get_format(const table_view& view);

void put_format(table_view& view, uint32_t x);

// -- tasks --------------------------------------------------------------------

std::optional<proto::TaskRow> get_task(const table_view& view,
                                       const task_id& id);

/// Returns the owner of a task; empty if there is none.
inline std::string get_owner(const table_view& view, const task_id& id) {
  auto row = get_task(view, id);
  return row ? row->owner() : "";
}

void put_task(table_view& view, const task_id& id, const proto::TaskRow& x);

/// Returns the encoded `TaskSpec`. A piece has none, unless it was changed.
std::optional<std::string_view> get_spec(const table_view& view,
                                         const task_id& id);

void put_spec(table_view& view, const task_id& id, std::string_view encoded);

/// Calls *fun* for the tasks after *after*, ordered by id, until it returns
/// false. `task_id{}` is before all of them.
/// @param product Number of the product to stay in; 0 means all.
void for_each_task(
  const table_view& view, const task_id& after, uint32_t product,
  const std::function<bool(const task_id&, const proto::TaskRow&)>& fun);

/// Returns the last id that each binding has assigned, ordered by binding.
/// @param product Number of the product to stay in; 0 means all.
std::vector<task_id> get_last_ids(const table_view& view, uint32_t product);

/// Returns the number after which the next attempt of a task is numbered.
inline uint32_t last_number(const proto::TaskRow& x) {
  return std::max(x.attempt(), x.numbered_after());
}

/// Returns how many attempts a task has had.
inline uint32_t attempt_count(const proto::TaskRow& x) {
  return last_number(x) - std::min(x.skipped(), last_number(x));
}

/// Erases every row of an ended task: its own, spec, attempts, checkpoint, and
/// the idempotency key that names it.
void erase_task(table_view& view, const task_id& id);

/// Returns the error `not_found` for a missing task, with a message for users.
error no_such_task(const task_id& id);

/// Takes the next *n* sequence numbers of a product's binding.
/// @returns The first of them.
uint64_t next_sequence(table_view& view, uint32_t product, uint32_t binding,
                       uint32_t n = 1);

/// Makes sure that no product reuses a sequence number that it may have
/// assigned after a backup: all continue after *base* or, if their last number
/// is not lower than that, far beyond it.
void raise_sequences(table_view& view, uint64_t base);

/// Returns the number that was drawn for the restore from which the state
/// comes; 0 if there was none. The replicas of a group agree on it.
uint64_t lineage_of(const table_view& view);

void put_lineage(table_view& view, uint64_t x);

// -- attempts -----------------------------------------------------------------

std::optional<proto::Attempt> get_attempt(const table_view& view,
                                          const task_id& id, uint32_t number);

/// Returns the ended attempts of a task, the first one first.
std::vector<proto::Attempt> get_attempts(const table_view& view,
                                         const task_id& id);

void put_attempt(table_view& view, const task_id& id, const proto::Attempt& x);

void erase_attempts(table_view& view, const task_id& id);

// -- queue --------------------------------------------------------------------

/// Names a queue: the waiting tasks of a product that the same nodes can run.
struct queue_name {
  uint32_t product = 0;
  uint32_t task_class = 0;

  auto operator<=>(const queue_name&) const = default;
};

/// A task that waits for a node.
struct queued_task {
  task_id id;
  uint32_t task_class = 0;
  int32_t priority = 0;
  /// See `last_number`; a lease starts the next attempt.
  uint32_t attempt = 0;

  bool operator==(const queued_task&) const = default;
};

void put_queued(table_view& view, const queued_task& x);

void erase_queued(table_view& view, const queued_task& x);

/// Returns whether the task is in the queue that *x* names, at that priority.
bool is_queued(const table_view& view, const queued_task& x);

/// Reads queued tasks one at a time. Reading them in order needs no searches.
/// @pre No queue changes while the cursor exists.
class queue_cursor {
public:
  explicit queue_cursor(const table_view& view)
    : view_(view),
      rows_(view, table::queue) {}

  /// Returns the task of a queue with the highest priority, and the lowest id.
  std::optional<queued_task> first(const queue_name& name);

  /// Returns the task after *x* in its queue, whether or not *x* is still
  /// there.
  std::optional<queued_task> after(const queued_task& x);

private:
  std::optional<queued_task> take(const std::optional<table_row>& row);

  const table_view& view_;
  table_cursor rows_;
  /// The key at `rows_`, or empty.
  std::string_view key_;
};

/// Returns up to *limit* tasks of a queue, from its head or after *after*.
std::vector<queued_task>
get_queued(const table_view& view, const queue_name& name, size_t limit,
           const std::optional<queued_task>& after = {});

/// Returns all queues with waiting tasks, in order. One seek for each, however
/// long they are.
std::vector<queue_name> get_queues(const table_view& view);

// -- pauses -------------------------------------------------------------------

/// Due time of a task that a user has paused, or that waits for other tasks.
inline constexpr int64_t never_due_ms = int64_t{1} << 60;

/// A task that is not queued before its due time.
struct due_task {
  int64_t due_ms = 0;
  task_id id;

  bool operator==(const due_task&) const = default;
};

void put_due(table_view& view, const due_task& x);

void erase_due(table_view& view, const due_task& x);

/// Returns up to *limit* pauses that end after *after*, except those without an
/// end.
std::vector<due_task> get_due_after(const table_view& view,
                                    const due_task& after, size_t limit);

/// Returns up to *limit* tasks whose pause ends at *now_ms* or before, the
/// longest overdue first.
std::vector<due_task> get_due(const table_view& view, int64_t now_ms,
                              size_t limit);

// -- pieces and jobs ----------------------------------------------------------

/// Returns the distributed job or the run that *id* is part of; *id* itself if
/// it is part of neither.
inline task_id job_of(const task_id& id, const proto::TaskRow& row) {
  return row.parent() == 0 ? id : task_id{id.product, id.binding, row.parent()};
}

/// Returns whether a task is a piece of a distributed job.
inline bool is_piece(const proto::TaskRow& x) {
  return x.parent() != 0 && !x.in_run() && x.rank() == 0;
}

/// Returns whether a task is a gang, and so its own rank 0, or another rank.
inline bool is_in_gang(const proto::TaskRow& x) {
  return x.gang().nodes() > 0 || x.rank() > 0;
}

/// Returns the id of the gang of a rank; otherwise *id*.
inline task_id gang_of(const task_id& id, const proto::TaskRow& row) {
  return row.rank() > 0 ? job_of(id, row) : id;
}

/// Consecutive ids.
struct id_range {
  task_id first;
  uint32_t count = 0;

  /// Returns the id at a position, counted from 0.
  task_id at(uint64_t place) const {
    return {first.product, first.binding, first.sequence + place};
  }

  task_id before() const {
    return at(~uint64_t{0});
  }

  task_id last() const {
    return at(uint64_t{count} - 1);
  }

  bool contains(const task_id& x) const {
    return count > 0 && x >= first && x <= last();
  }
};

/// Returns the ids of the pieces of a distributed job, or the jobs of a run.
id_range parts_of(const task_id& id, const proto::TaskRow& row);

/// Returns the row of the task that `job_of` returns. `nullopt` if that is gone
/// or has other parts by now, or if the task is not part of anything.
std::optional<proto::TaskRow> get_parent(const table_view& view,
                                         const task_id& id,
                                         const proto::TaskRow& row);

/// Like `get_parent`, but also for a former piece that is kept because the
/// pieces that have replaced it may still use its outputs or its checkpoint.
std::optional<proto::TaskRow> get_keeper(const table_view& view,
                                         const task_id& id,
                                         const proto::TaskRow& row);

/// Returns the row of the task with which *id* is forgotten: the outermost one
/// that contains it, or its own. `nullopt` if that is gone.
std::optional<proto::TaskRow> get_whole(const table_view& view, task_id id,
                                        proto::TaskRow row);

/// Lists by which certain tasks can be found.
enum class task_list : uint8_t {
  /// Pieces that are paused, or wait for a pause between attempts to end.
  sleeping_pieces = 1,
  /// Pieces that ended without success.
  failed_pieces = 2,
  /// Tasks with pools that have not ended, except those that wait for a user.
  pooled = 3,
  /// Runs of flows that are under way.
  runs = 4,
  /// Tasks that have not succeeded, except parts of others.
  unsuccessful = 5,
  /// Runs of flows, except those within others.
  all_runs = 6,
  /// Last task of each binding that may be missing from the two lists above,
  /// because they were begun after it.
  unlisted = 7,
  /// Runs in their first round that started because another one failed.
  alerts = 8,
  /// Tasks with at least `min_futile_restarts`.
  restarting = 9,
  /// Pieces that have a spec of their own.
  changed_pieces = 10,
  /// Waiting tasks that have a `NodeRule`.
  node_rules = 11,
  /// Last task of each binding that was submitted before the table "task_index"
  /// was begun.
  unindexed = 12,
  /// Tasks with `notify` whose end has not become an event yet.
  unannounced = 13,
  /// These four have longer keys; see dependency_rows.hpp.
  dependencies = 14,
  dependants = 15,
  satisfied_dependencies = 16,
  satisfied_dependants = 17,
  /// Jobs with an `ApprovalRow` that wait for their approval.
  approvals = 18,
};

void put_listed(table_view& view, task_list where, const task_id& id);

/// Like `put_listed`, for a task that is new.
void insert_listed(table_view& view, task_list where, const task_id& id);

void erase_listed(table_view& view, task_list where, const task_id& id);

/// Like `erase_listed`, but cheaper for a task that is probably in the list.
void erase_known_listed(table_view& view, task_list where, const task_id& id);

/// Returns the tasks in a list after *after* and up to *last*, at most *limit*.
std::vector<task_id> get_listed(const table_view& view, task_list where,
                                const task_id& after, const task_id& last,
                                size_t limit);

/// Returns all tasks of a list among *ids*.
std::vector<task_id> get_listed(const table_view& view, task_list where,
                                const id_range& ids);

// -- pools --------------------------------------------------------------------

/// Returns the number of leased tasks in a pool.
uint32_t get_pool(const table_view& view, uint32_t product,
                  std::string_view name);

void put_pool(table_view& view, uint32_t product, std::string_view name,
              uint32_t leased);

// -- leases -------------------------------------------------------------------

/// A leased attempt.
struct live_attempt {
  /// Number of the node that holds it.
  uint32_t node = 0;
  task_id id;
  uint32_t attempt = 0;

  bool operator==(const live_attempt&) const = default;
};

void put_live(table_view& view, const live_attempt& x);

void erase_live(table_view& view, const live_attempt& x);

/// Returns whether one of the tasks *first* to *last* is leased to a node.
bool has_live(const table_view& view, uint32_t node, const task_id& first,
              const task_id& last);

/// Returns the attempts leased to a node, ordered by task.
std::vector<live_attempt> get_live(const table_view& view, uint32_t node);

/// Returns the attempts leased to all nodes, ordered by node and task.
std::vector<live_attempt> get_all_live(const table_view& view);

// -- products, classes, keys --------------------------------------------------

/// Returns the number of a product.
std::optional<uint32_t> find_product(const table_view& view,
                                     std::string_view name);

std::optional<proto::ProductRow> get_product(const table_view& view,
                                             uint32_t number);

/// Returns all products, ordered by number.
std::vector<proto::ProductRow> get_products(const table_view& view);

void put_product(table_view& view, const proto::ProductRow& x);

/// Takes the next number for a product; only in the cluster group.
uint32_t next_product_number(table_view& view);

std::optional<proto::ClassRow> get_class(const table_view& view,
                                         uint32_t number);

/// Returns the number of a class, which gets one if it has none. The order of
/// the labels and duplicates among them make no difference.
uint32_t intern_class(table_view& view, proto::ClassRow x);

std::optional<uint32_t> find_class(const table_view& view, proto::ClassRow x);

/// Marks a class as unused. Deletes it instead if it has that mark, which
/// `intern_class` removes.
void retire_class(table_view& view, uint32_t number);

/// Returns the numbers of the *limit* oldest classes.
std::vector<uint32_t> get_class_numbers(const table_view& view, size_t limit);

/// Returns the task that was submitted with an idempotency key.
std::optional<task_id> find_key(const table_view& view, uint32_t product,
                                std::string_view key);

void put_key(table_view& view, uint32_t product, std::string_view key,
             const task_id& id);

/// Stores the key of a run that is gone, with what is remembered of the run.
/// @pre The tables have `scripts_format`.
void put_key(table_view& view, uint32_t product, std::string_view key,
             const task_id& id, const proto::RunSummary& run);

/// Returns the summary that is stored with a key.
std::optional<proto::RunSummary>
get_run_summary(const table_view& view, uint32_t product, std::string_view key);

void erase_key(table_view& view, uint32_t product, std::string_view key);

/// Calls *fun* for the keys of a product that begin with *prefix*, from *first*
/// on and in order, until it returns false.
void for_each_key(
  const table_view& view, uint32_t product, std::string_view first,
  std::string_view prefix,
  const std::function<bool(std::string_view, const task_id&)>& fun);

/// Erases the idempotency key of a spec, if it belongs to the task *id*.
/// @param spec The encoded spec of the task.
void erase_key(table_view& view, const task_id& id, std::string_view spec);

// -- shards -------------------------------------------------------------------

/// Returns the shards that the cluster group knows, ordered by number.
std::vector<proto::ShardRow> get_shards(const table_view& view);

void put_shard(table_view& view, const proto::ShardRow& x);

// -- nodes and kinds ----------------------------------------------------------

/// What most rules need to know about a node, without its row.
struct node_registration {
  uint32_t number = 0;
  uint64_t incarnation = 0;
};

std::optional<node_registration> find_node(const table_view& view,
                                           std::string_view name);

std::optional<proto::NodeRow> get_node(const table_view& view, uint32_t number);

/// Returns all nodes that ever registered, ordered by number.
std::vector<proto::NodeRow> get_nodes(const table_view& view);

void erase_node(table_view& view, std::string_view name, uint32_t number);

/// Writes a node, which gets a number if *x* has none.
/// @returns The number.
uint32_t put_node(table_view& view, proto::NodeRow x);

std::optional<proto::KindInfo> get_kind(const table_view& view,
                                        std::string_view name);

/// Returns all kinds that a node ever registered, ordered by name.
std::vector<proto::KindInfo> get_kinds(const table_view& view);

void put_kind(table_view& view, const proto::KindInfo& x);

/// Returns the managers that the tables know, ordered by name.
std::vector<proto::ManagerRow> get_managers(const table_view& view);

void put_manager(table_view& view, const proto::ManagerRow& x);

void erase_manager(table_view& view, std::string_view name);

// -- tokens -------------------------------------------------------------------

std::optional<proto::TokenRow> get_token(const table_view& view,
                                         std::string_view name);

/// Returns the tokens of the HTTP API, ordered by name; only in the cluster
/// group.
std::vector<proto::TokenRow> get_tokens(const table_view& view);

void put_token(table_view& view, const proto::TokenRow& x);

void erase_token(table_view& view, std::string_view name);

// -- checkpoints --------------------------------------------------------------

/// Identifies a checkpoint of a task, by attempt and by version within it.
struct checkpoint_name {
  uint32_t attempt = 0;
  uint32_t version = 0;

  auto operator<=>(const checkpoint_name&) const = default;
};

/// The name under which the chunks of `ChangeRow::discarded` are stored.
inline constexpr checkpoint_name discarded_name{};

void erase_discarded_chunks(table_view& view, const task_id& id);

/// Returns the head of the current checkpoint.
std::optional<proto::CheckpointHead> get_checkpoint(const table_view& view,
                                                    const task_id& id);

void put_checkpoint(table_view& view, const task_id& id,
                    const proto::CheckpointHead& x);

void erase_checkpoint(table_view& view, const task_id& id);

/// Returns a chunk of a checkpoint, current or not.
std::optional<std::string_view>
get_chunk(const table_view& view, const task_id& id,
          const checkpoint_name& name, uint32_t chunk);

void put_chunk(table_view& view, const task_id& id, const checkpoint_name& name,
               uint32_t chunk, std::string_view data);

/// Returns the newest checkpoint of a task that has a chunk, complete or not.
checkpoint_name last_staged(const table_view& view, const task_id& id);

/// Erases the chunks of a task's checkpoints that *condemned* returns true for,
/// except those of a discarded checkpoint.
void erase_chunks(table_view& view, const task_id& id,
                  const std::function<bool(const checkpoint_name&)>& condemned);

} // namespace coppice
