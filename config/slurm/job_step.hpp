// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/option_parser.hpp"

#include <cstdint>
#include <optional>

// Plans a job step: the processes that `srun` starts inside a job.

namespace coppice::slurm {

/// Where MPICH looks for its launcher. The number is high, so that it is no
/// file of a program that has closed its inherited descriptors.
inline constexpr int pmi_descriptor = 1023;

struct step_plan {
  /// On all nodes together, divided in blocks.
  uint32_t tasks = 1;
  uint32_t nodes = 1;

  /// The positions of the job's nodes that the step may use.
  std::vector<uint32_t> candidates{0};

  uint32_t cpus_per_task = 1;
  /// The CPUs and GPUs that the step needs on each node. It waits until other
  /// steps have freed them.
  uint32_t cpus = 0;
  uint32_t gpus = 0;
  /// 0: each task sees all GPUs of the step.
  uint32_t gpus_per_task = 0;
  /// The CPUs and GPUs of the job on this node.
  uint32_t job_cpus = 0;
  words job_gpus;
  /// Whether the step may share CPUs and GPUs with other steps.
  bool overlaps = false;
  /// Time limit in seconds; 0 if there is none.
  int64_t time_limit = 0;
  /// Warnings about ignored options; some may be empty.
  words warnings;
};

/// What a step runs on one of its nodes.
struct step_part {
  uint32_t step = 0;

  /// The positions of the step's nodes among the job's.
  std::vector<uint32_t> ranks{0};

  /// The position of this node in *ranks*.
  uint32_t index = 0;

  /// The positions of the step's devices in `step_plan::job_gpus`.
  std::vector<uint32_t> gpus{};

  bool operator==(const step_part&) const = default;
};

/// Returns the value of `part_variable`.
std::string to_string(const step_part& x);

std::optional<step_part> parse_step_part(std::string_view text);

/// Returns the numbers of the tasks on a node of a step.
std::vector<uint32_t> tasks_of_part(const step_plan& plan, uint32_t index);

/// Returns a command line for `srun` that has *options*.
words srun_arguments(const parsed_options& options);

/// @param job The environment of `srun`.
result<step_plan> plan_step(const parsed_options& options,
                            const variables& job);

/// Returns the environment of one task of a step.
variables task_environment(const parsed_options& options, const variables& job,
                           const step_plan& plan, const step_part& part,
                           uint32_t task);

/// Splits the options of an `srun` that is called outside of any job.
/// @returns The options for a new job, and the arguments for the `srun` that
///          runs inside that job.
std::pair<parsed_options, words>
split_srun_options(const parsed_options& options);

} // namespace coppice::slurm
