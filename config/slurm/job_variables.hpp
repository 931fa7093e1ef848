// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/option_parser.hpp"
#include "runtime/task/task_id.hpp"

#include <chrono>
#include <csignal>
#include <cstdint>

// The environment variables of a Slurm job. The task's spec stores all settings
// of the job in `exec.env`, where the wrapper and `squeue` read them.

namespace coppice::slurm {

inline constexpr auto output_variable = "COPPICE_SLURM_OUTPUT";
inline constexpr auto error_variable = "COPPICE_SLURM_ERROR";
inline constexpr auto input_variable = "COPPICE_SLURM_INPUT";
inline constexpr auto open_mode_variable = "COPPICE_SLURM_OPEN_MODE";
inline constexpr auto umask_variable = "COPPICE_SLURM_UMASK";
inline constexpr auto array_variable = "COPPICE_SLURM_ARRAY";
inline constexpr auto comment_variable = "COPPICE_SLURM_COMMENT";
/// The warnings that `sbatch` prints only on a terminal, one on each line.
inline constexpr auto notes_variable = "COPPICE_SLURM_NOTES";
/// The absolute path of the script, if it was submitted as a file.
inline constexpr auto script_variable = "COPPICE_SLURM_SCRIPT";
/// The submitter's PWD, if it leads through a symbolic link.
inline constexpr auto pwd_variable = "COPPICE_SLURM_PWD";
/// Soft resource limits, such as `STACK=8388608,NOFILE=1024`.
inline constexpr auto limits_variable = "COPPICE_SLURM_LIMITS";
inline constexpr auto uid_variable = "COPPICE_SLURM_UID";

/// `scontrol requeue` changes this variable, because a task restarts only if
/// its spec has changed.
inline constexpr auto requeue_variable = "COPPICE_SLURM_REQUEUED";

/// Tells `srun` to start only some tasks of a step; see `step_part`.
inline constexpr auto part_variable = "COPPICE_SLURM_PART";

/// The value that the node gave to GLOO_SOCKET_IFNAME.
inline constexpr auto interface_variable = "COPPICE_SLURM_INTERFACE";

/// The wrapper forwards signal N to the job script. It forwards the real-time
/// signal `step_signal_offset + N` to the job's steps, as signal N.
inline constexpr int step_signal_offset = 34;
inline constexpr int max_step_signal = 30;

/// If the wrapper gets this signal first, it forwards the next one to all
/// processes of the job. By default, processes ignore it.
inline constexpr int whole_job_signal = SIGURG;

/// The time between SIGTERM and SIGKILL, which Slurm calls KillWait.
inline constexpr std::chrono::seconds kill_wait{30};

/// Returns whether Slurm or a worker sets a variable for each job.
bool is_set_for_each_job(std::string_view name);

/// Returns the variables that `--export=VALUE` selects from *environment*.
variables exported_variables(std::string_view value,
                             const variables& environment);

/// Information about a job that is known only once it starts on a node.
struct job_instance {
  task_id task;
  std::string host;
  uint32_t restarts = 0;

  /// For a job on several nodes: their hosts, and the position of this one.
  words hosts{};
  uint32_t rank = 0;
};

/// Returns the variables that the wrapper adds to *environment*.
variables instance_variables(const job_instance& x,
                             const variables& environment);

/// Returns the environment of `srun` as it is on another node of its job.
/// @param node The environment that the wrapper of that node has.
variables environment_on_node(variables caller, const variables& node);

/// Returns the values for `fill_file_pattern` in a job or a step.
std::map<char, std::string> file_pattern_values(const variables& environment);

} // namespace coppice::slurm
