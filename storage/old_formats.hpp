// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <cstdint>

// The formats up to `oldest_served_format`. Only storage/ names them, to replay
// old entries of the log and to read and raise old tables.

namespace coppice {

/// All tables begin with this format, so that every replica applies the log of
/// its group by the same rules.
inline constexpr uint32_t first_tables_format = 1;

/// Adds pauses and start times.
inline constexpr uint32_t pauses_format = 3;

/// Adds pieces of distributed jobs, pools, and memory limits that grow.
inline constexpr uint32_t pieces_format = 4;

/// Adds flows and their runs.
inline constexpr uint32_t flows_format = 5;

/// Adds triggers and calendars.
inline constexpr uint32_t triggers_format = 6;

/// Adds named events, and triggers that nodes start by themselves.
inline constexpr uint32_t events_format = 7;

/// Adds hourly counts of ended tasks, the list of unsuccessful tasks, and the
/// author of a change.
inline constexpr uint32_t counts_format = 8;

/// Adds the backlogs of triggers, and keys that outlast their events.
inline constexpr uint32_t backlog_format = 9;

/// Adds scripts, tasks for one node, lost results, and queued runs.
inline constexpr uint32_t scripts_format = 10;

/// Adds leases that move to a later incarnation of their node.
inline constexpr uint32_t adoption_format = 11;

/// Adds deploys of services, and their settings for wear, overlap and visitors.
inline constexpr uint32_t deploys_format = 12;

/// Adds the tail of failed attempts' output, causes of runs, the index of
/// failed tasks, the last runs of flows and triggers, and totals of ended
/// tasks.
inline constexpr uint32_t causes_format = 13;

/// Adds credentials with their revocations and CA, and the names of secrets.
inline constexpr uint32_t trust_format = 14;

/// Adds memory and GPUs to classes, and processor time to attempts.
inline constexpr uint32_t resources_format = 15;

/// Adds the group "files", and the inputs and outputs of commands.
inline constexpr uint32_t files_format = 16;

/// Adds a write-ahead file to the log.
inline constexpr uint32_t wal_format = 17;

/// Adds files that tasks resume from, regenerations of tasks, attempts that do
/// not count as tries because they saved progress, and the lost time and
/// warnings of attempts.
inline constexpr uint32_t resume_format = 18;

/// Adds checksums to rows and log entries, a header to the write-ahead file,
/// regenerations for damage, and marks in buckets.
inline constexpr uint32_t checksums_format = 19;

/// Adds owners of tasks, the limits, allocation and usage of products,
/// preemption, and sign-ins.
inline constexpr uint32_t sharing_format = 20;

/// Adds fleets, and the settings of services for stopping, inputs and
/// resources.
inline constexpr uint32_t fleets_format = 21;

/// Adds chunks that managers keep as files, shared folders, the products of
/// stored objects, removed outputs, and read-only inputs.
inline constexpr uint32_t chunks_format = 22;

/// Adds offers of work that a node still has, details of checkpoints, and exit
/// codes that continue a task.
inline constexpr uint32_t offers_format = 22;

/// Adds changes of tasks, node rules for their next attempt, their retention
/// time, and pieces that get a row before they are queued.
inline constexpr uint32_t changes_format = 23;

/// Adds the index of tasks, records of who has accessed a task, events for the
/// ends of tasks, and the count of skipped firings.
inline constexpr uint32_t index_format = 24;

/// Adds members, Unix accounts, the owners of definitions and services, and
/// private variables.
inline constexpr uint32_t members_format = 25;

/// Adds dependencies between tasks, private queues, timeouts of attempts,
/// `retry_on`, and finer steps for booked memory.
inline constexpr uint32_t dependencies_format = 26;

/// Adds no data. A run's new priority reaches jobs that are just starting and
/// keeps the changes of pieces, and growing a task's memory ends its node rule.
inline constexpr uint32_t kept_changes_format = 27;

/// Adds which attempts began before a change.
inline constexpr uint32_t lasting_changes_format = 28;

/// Adds commands that run once by default, due times that outlast an edit, and
/// the backlogs of paused triggers.
inline constexpr uint32_t safe_defaults_format = 29;

} // namespace coppice
