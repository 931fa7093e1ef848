// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/slurm/session.hpp"
#include "config/slurm/job_record.hpp"

// Finds the Coppice tasks that were submitted as Slurm jobs.

namespace coppice::slurm {

/// Selects Slurm jobs. An empty list in a field matches every job.
struct job_filter {
  std::vector<job_name> jobs{};
  words users{};
  words names{};
  words states{};
  words partitions{};
  words nodes{};
  words accounts{};
  words qos{};
  words wckeys{};
  /// Also selects jobs that ended at or after this Unix time, in seconds.
  std::optional<int64_t> ended_since{};
  /// Each element of an array gets a record.
  bool expands_arrays = false;
  /// An array whose elements are not named gets a single record.
  bool keeps_arrays_whole = false;
};

/// Reads the options `jobs`, `user`, `me`, `name`, `states`, `partition`,
/// `nodelist`, `account`, `qos` and `wckey`.
result<job_filter> read_filter(const parsed_options& options);

/// Parses lists of jobs such as `12,13_[1-3]`. A step id selects its job.
result<std::vector<job_name>> parse_job_names(const words& lists);

/// Returns the selected jobs in the order of their ids. Unknown ids are left
/// out.
result<std::vector<job_record>> find_jobs(session& self,
                                          const job_filter& filter);

/// Finds the jobs that the user has named. Finding none is an error.
result<std::vector<job_record>> find_named(session& self, const words& names,
                                           job_filter filter);

/// Fetches tasks with their specs and attempts. Unknown ids are left out.
result<std::vector<proto::Task>> get_tasks(session& self, const words& ids);

/// Fetches the task of a job, with its spec.
result<proto::Task> get_task_of(session& self, const job_record& job);

/// Sets the field `host` of *jobs* to the machine of their node.
result<> add_hosts(session& self, std::vector<job_record>& jobs);

/// Sets the fields `starttime` and `schednodes` of the pending jobs whose start
/// is known. Only the first jobs of each product are considered.
result<> add_start_times(session& self, std::vector<job_record>& jobs);

} // namespace coppice::slurm
