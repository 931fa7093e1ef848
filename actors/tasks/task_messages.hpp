// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "actors/group_messages.hpp"
#include "actors/node_news.hpp"
#include "planning/runs/run_planner.hpp"
#include "runtime/dispatch/dispatcher.hpp"
#include "runtime/lease/judgement.hpp"
#include "runtime/spec/kind_table.hpp"
#include "runtime/task/task_id.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

// Messages between the schedulers and the TASK_TRACKER of a shard.

namespace coppice {

/// An attempt that was just leased to a node.
struct granted_lease {
  task_id task;
  uint32_t attempt = 0;
  std::string node;
  uint64_t incarnation = 0;
  /// The three clocks of the task, including the defaults of its kind.
  clocks limits;
  /// State time of the first lease of the task, Unix time in milliseconds.
  int64_t first_leased_ms = 0;

  /// For a rank of a gang.
  std::optional<task_id> gang{};
};

/// To the TASK_TRACKER, always before the node can know about the leases.
struct granted_leases {
  std::vector<granted_lease> items;
};

/// To the TASK_TRACKER: leases whose node was gone before it was told.
struct undelivered_leases {
  std::vector<std::pair<task_id, uint32_t>> items;
};

/// A queue that may have waiting tasks.
struct ready_queue {
  uint32_t product = 0;
  /// 0 if no task is new, but a lease of the product has ended.
  uint32_t task_class = 0;
  /// Position of the first new task; `nullopt` if it could be any.
  std::optional<queue_position> first{};
};

/// To the JOB_SCHEDULER.
struct ready_queues {
  std::vector<ready_queue> items;
};

/// Returns the queues that gained pieces of distributed jobs, and the products
/// whose leases ended.
inline ready_queues ready_after(const proto::Outcome& x) {
  ready_queues out;
  for (auto& y : x.ready()) {
    out.items.push_back({y.product(), y.task_class()});
    if (y.has_first())
      out.items.back().first
        = {y.priority(), y.first().binding(), y.first().sequence()};
  }
  for (auto product : x.freed())
    out.items.push_back({product});
  return out;
}

/// How an attempt has ended.
struct attempt_end {
  std::string node;
  task_id task;
  node_evidence says = node_evidence::nothing;
  /// For failures: state time from the lease to the end, so at least as long as
  /// it ran.
  std::chrono::milliseconds ran_for{0};
  /// For failures: the reason, as a human-readable clause.
  std::string why{};
};

/// To the JOB_SCHEDULER, in the order in which they became durable. Ranks are
/// reported with the end of their gang.
struct attempt_ends {
  std::vector<attempt_end> items;
};

/// From the FLOW_SCHEDULER to the JOB_SCHEDULER: jobs of runs to start;
/// answered like a submit.
struct job_turns {
  std::vector<job_turn> items;
};

/// From the FLOW_SCHEDULER to the TASK_TRACKER: tasks that must end.
struct overdue_tasks {
  std::vector<task_id> items;
  proto::Reason why = proto::TOTAL_TIMEOUT;
};

/// From the TASK_TRACKER to the JOB_SCHEDULER: would these tasks start at once,
/// one after the other?
struct room_question {
  std::vector<restart_need> needs;
  /// Nodes whose offers do not count.
  std::set<std::string> silent;
};

/// For each task of a `room_question`, whether it has room.
struct room_answer {
  std::vector<bool> fits;
};

/// From the JOB_SCHEDULER to the TASK_TRACKER: which attempts could move aside?
struct movable_question {
  /// The preemptible classes, and what their tasks take.
  std::map<uint32_t, resources> classes;
};

struct movable_answer {
  std::vector<movable> items;
};

/// From the JOB_SCHEDULER to the TASK_TRACKER: these attempts must move aside.
struct move_order {
  std::vector<attempt_key> items;
};

/// The JOB_SCHEDULER, as the other actors of the leader see it.
using local_job_scheduler_actor = job_scheduler_actor::extend<
  caf::reacts_to<ready_queues>, caf::replies_to<job_turns>::with<proto::Reply>,
  caf::reacts_to<attempt_ends>, caf::reacts_to<node_news>,
  caf::reacts_to<cluster_facts>,
  caf::replies_to<room_question>::with<room_answer>>;

/// The TASK_TRACKER, as the other actors of the leader see it.
using local_task_tracker_actor = task_tracker_actor::extend<
  caf::reacts_to<granted_leases>, caf::reacts_to<undelivered_leases>,
  caf::reacts_to<overdue_tasks>, caf::reacts_to<lead_change>,
  caf::reacts_to<cluster_facts>, caf::reacts_to<node_news>,
  caf::replies_to<movable_question>::with<movable_answer>,
  caf::reacts_to<move_order>,
  // Tasks may have ended that clients wait for.
  caf::reacts_to<atom::review>,
  // Sent once, when both exist.
  caf::reacts_to<local_job_scheduler_actor>,
  // Registers a worker; answered when that is durable.
  caf::replies_to<proto::Hello, worker_actor>::with<proto::Welcome>>;

} // namespace coppice

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::granted_leases)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::undelivered_leases)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::job_turns)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::overdue_tasks)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::ready_queues)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::attempt_ends)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::room_question)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::room_answer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::movable_question)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::movable_answer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(coppice::move_order)
