// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/job_values.hpp"
#include "proto/task.pb.h"

// Converts tasks to the job records that Slurm's commands print.

namespace coppice::slurm {

/// One line of `squeue` or `sacct`: a job, an element of an array, or several
/// elements that have not started.
struct job_record {
  task_id task;
  /// The task that starts next: *task*, or the first of several elements.
  task_id first_task;
  int priority = 0;
  /// Such as "RUNNING".
  std::string state;
  /// Unix times in seconds; 0: not yet.
  int64_t submitted = 0;
  int64_t started = 0;
  int64_t ended = 0;
  /// Time limit in seconds; 0 if there is none.
  int64_t time_limit = 0;
  uint32_t attempt = 0;
  /// The values that a format string can print, by field name.
  variables fields;
};

/// Returns whether `sbatch` or `srun` has submitted a task.
bool is_slurm_job(const proto::Task& x);

/// Returns the state that a long or short name stands for; empty if none.
std::string parse_job_state(std::string_view name);

/// Returns how many attempts of *x* have started and ended.
uint32_t count_past_runs(const proto::Task& x);

/// Returns the indexes of an array, in the order of its pieces.
std::vector<uint32_t> array_indexes(const proto::Task& x);

/// Returns whether an array element needs a separate line, because its state
/// differs from that of the elements that have not started.
bool has_own_record(const proto::Task& job, const proto::Task& piece);

/// Returns the record of a whole task, without listing array elements.
/// @param x The task, including its spec and attempts.
/// @param now Unix time in seconds.
job_record describe_job(const proto::Task& x, int64_t now);

/// Selects which elements of a job array are listed, and how.
struct array_selection {
  /// The array indexes to list; empty for all.
  std::vector<uint32_t> indexes;
  /// Each element gets a record, even if it has not started.
  bool expands = false;
};

/// Describes the elements of an array.
/// @param pieces The pieces that have been queued, by piece number.
std::vector<job_record>
describe_array(const proto::Task& job,
               const std::map<uint32_t, proto::Task>& pieces,
               const array_selection& view, int64_t now);

/// Returns the record of the step `batch` of a job that has started.
job_record batch_step_of(job_record x);

} // namespace coppice::slurm
