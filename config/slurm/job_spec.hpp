// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/option_parser.hpp"
#include "proto/api.pb.h"

#include <functional>

// Translates a job of Slurm into the spec of a task.

namespace coppice::slurm {

/// Who submits a job, and from where.
struct submitter {
  std::string user;
  uint32_t uid = 0;
  std::string host;
  std::string folder;
  uint32_t umask = 0;
  variables environment;
  /// Soft resource limits, by names such as STACK.
  variables limits;
  /// Unix time in seconds.
  int64_t now = 0;
  /// A unique string that becomes the job's idempotency key.
  std::string unique_key;
  /// Returns the ids of the tasks behind a job name such as `12_3`.
  std::function<result<words>(const std::string&)> find_tasks;
  /// Returns the ids of the user's unfinished jobs that have this name.
  std::function<result<words>(const std::string&)> find_same_name_jobs;
};

struct job_script {
  std::string name;
  std::string text;
  words arguments;
  /// Whether *name* is the path of a file.
  bool is_file = false;
};

struct translated_job {
  proto::TaskSpec spec;
  words warnings;
  /// Warnings about options that sites put into every script: the account, the
  /// partition, the QOS and mail. Tools that parse all output of `sbatch` must
  /// not get them.
  words notes;
};

/// The first word of the command of every Slurm job. Task lists use it to
/// recognise such jobs.
inline constexpr std::string_view job_mark = "sbatch";

/// The pool that limits the running elements of an array begins with this.
inline constexpr std::string_view array_pool_prefix = "array-";

/// @returns `invalid_argument` for a wrong value, and `conflict` if the cluster
///          cannot run the job.
result<translated_job>
translate_job(const parsed_options& options, const job_script& script,
              const submitter& who, const proto::NodesReply& cluster);

} // namespace coppice::slurm
