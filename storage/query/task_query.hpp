// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "runtime/error.hpp"
#include "runtime/lease/worker_key.hpp"
#include "runtime/spec/submission.hpp"
#include "runtime/task/attempt_key.hpp"
#include "runtime/task/clocks.hpp"
#include "runtime/task/task_id.hpp"
#include "storage/query/history_walk.hpp"
#include "storage/query/run_jobs.hpp"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

// Queries of leaders and clients on the tables of a shard.

namespace coppice {

/// Assembles a task from its rows.
/// @param full Includes spec and attempts.
/// @returns `not_found` if there is no task with this id.
result<proto::Task> read_task(const table_view& view, const task_id& id,
                              bool full);

/// @copydoc read_task
/// @param memo Shared by all tasks of one query.
result<proto::Task> read_task(const table_view& view, const task_id& id,
                              bool full, run_memo& memo);

/// Returns `Task::removal_ms`; 0 until the task, and all that it is part of,
/// have ended.
int64_t removal_date(const table_view& view, const task_id& id,
                     const history_limits& limits);

/// Returns when the task, or the outermost one that contains it, was submitted.
/// If the leader's clock has been set since, returns the earlier reading.
int64_t submit_date(const table_view& view, const task_id& id);

/// Called for each task of a list before its state is checked: adds what only
/// the leader's memory knows.
using task_amendment = std::function<void(const task_id&, proto::Task&)>;

/// Lists the tasks that *what* selects, after *after*. Reads a bounded number
/// of rows, so the list may be short, or empty, while `next` is set.
void list_tasks(const table_view& view, const proto::ListRequest& what,
                const task_id& after, const task_amendment& amend,
                proto::ListReply& out);

/// Like `list_tasks`, but begins with the task that was submitted last.
/// @param after The list begins after this one; `submission{}` is before all.
/// @param oldest Unix time in milliseconds; earlier tasks are left out.
void list_newest_tasks(const table_view& view, const proto::ListRequest& what,
                       const submission& after, int64_t oldest,
                       const task_amendment& amend, proto::ListReply& out);

/// Returns the number of tasks that are not parts of others; nothing while the
/// index lacks some.
std::optional<uint64_t> count_all_tasks(const table_view& view);

/// Sets `ListReply.totals`, unless the index lacks some tasks.
void add_totals(const table_view& view, const proto::ListRequest& what,
                proto::ListReply& out);

/// A leased attempt, as a leader needs to know it.
struct lease_view {
  task_id task;
  uint32_t attempt = 0;
  worker_key worker;
  clocks limits;
  int64_t first_leased_ms = 0;
  bool cancel_requested = false;
  bool must_restart = false;
  /// For a rank of a gang.
  std::optional<task_id> gang;
};

class spec_reader;

/// Returns the time limit and the excludes of a lease, for its worker.
proto::TimeLimit time_limit_of(const table_view& view, const lease_view& x,
                               spec_reader& specs);

/// Returns all leases.
std::vector<lease_view> get_leases(const table_view& view);

/// Returns the lease of an attempt, if it has one.
std::optional<lease_view> get_lease(const table_view& view,
                                    const attempt_key& key);

/// Returns the leases of one node.
std::vector<lease_view> get_leases_of(const table_view& view,
                                      std::string_view node);

/// Finds the node where an attempt runs or ran.
/// @param attempt Number of the attempt; 0 means the latest.
/// @returns The attempt's number and the name of its node; `not_found` if there
///          is no such attempt.
result<std::pair<uint32_t, std::string>>
locate_attempt(const table_view& view, const task_id& id, uint32_t attempt);

/// Returns up to *limit* ended attempts of a task before *attempt*, the latest
/// first.
std::vector<proto::Attempt> attempts_before(const table_view& view,
                                            const task_id& id, uint32_t attempt,
                                            size_t limit);

/// Copies what a node's row knows about it.
void describe_node(const proto::NodeRow& row, proto::Node& out);

/// What would follow if a running attempt were given up.
struct stake {
  /// State time of its start or its last checkpoint: the work since is lost.
  int64_t since_ms = 0;
  uint32_t task_class = 0;
  /// Whether the retry policy allows another attempt.
  bool has_try = false;
  /// Whether it stands in for a resource, which does not wait for its node.
  bool ends_with_node = false;
  /// Number of ranks that lose their work with it.
  uint32_t ranks = 1;
  /// The task that would start again: for a rank, its gang.
  task_id task{};
};

/// Returns the stake of *key*, if that is the task's latest attempt.
/// @param shift_ms Wall clock minus state time.
std::optional<stake> get_stake(const table_view& view, const attempt_key& key,
                               int64_t shift_ms);

/// Returns whether attempts of a task must never overlap, not even on a node
/// that is cut off.
bool is_exclusive(const table_view& view, const task_id& id);

/// Returns whether the attempts of a task may outlive the process of a node
/// that adopts commands.
bool may_be_adopted(const table_view& view, const task_id& id);

} // namespace coppice
