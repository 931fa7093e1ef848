// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/option_parser.hpp"

#include <cstdint>

// Plans a job step: the processes that `srun` starts inside a job.

namespace coppice::slurm {

struct step_plan {
  uint32_t tasks = 1;
  /// The CPUs and GPUs that the step needs. It waits until other steps have
  /// freed them.
  uint32_t cpus = 0;
  uint32_t gpus = 0;
  /// 0: each task sees all GPUs of the step.
  uint32_t gpus_per_task = 0;
  /// The CPUs and GPUs of the whole job.
  uint32_t job_cpus = 0;
  words job_gpus;
  /// Whether the step may share CPUs and GPUs with other steps.
  bool overlaps = false;
  /// Time limit in seconds; 0 if there is none.
  int64_t time_limit = 0;
  /// Warning about ignored options; empty if there is none.
  std::string warning;
};

/// @param job The environment of `srun`.
result<step_plan> plan_step(const parsed_options& options,
                            const variables& job);

/// Returns the environment of one task of a step.
/// @param gpus Positions of the step's devices in *job_gpus*.
variables task_environment(const parsed_options& options, const variables& job,
                           const step_plan& plan, uint32_t step, uint32_t task,
                           const std::vector<uint32_t>& gpus);

/// Splits the options of an `srun` that is called outside of any job.
/// @returns The options for a new job, and the arguments for the `srun` that
///          runs inside that job.
std::pair<parsed_options, words>
split_srun_options(const parsed_options& options);

} // namespace coppice::slurm
