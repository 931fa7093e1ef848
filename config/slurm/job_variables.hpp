// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "config/slurm/option_parser.hpp"
#include "runtime/spec/private_env.hpp"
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
inline constexpr auto uid_variable = slurm_uid_variable;

/// `scontrol requeue` changes this variable, because a task restarts only if
/// its spec has changed.
inline constexpr auto requeue_variable = "COPPICE_SLURM_REQUEUED";

/// Tells `srun` to start only some tasks of a step; see `step_part`.
inline constexpr auto part_variable = "COPPICE_SLURM_PART";

/// The working folder of a rank of a task with `mpi`, without symbolic links.
inline constexpr auto work_variable = "COPPICE_SLURM_WORK";

/// The hosts of a job on several nodes, as in COPPICE_HOSTFILE.
inline constexpr auto addresses_variable = "COPPICE_SLURM_ADDRESSES";

/// The subnet that the wrapper has told Open MPI to use.
inline constexpr auto subnet_variable = "COPPICE_SLURM_SUBNET";

/// The wrapper forwards signal N to the job script. It forwards the real-time
/// signal `step_signal_offset + N` to the job's steps, as signal N.
inline constexpr int step_signal_offset = 34;
inline constexpr int max_step_signal = 30;

/// If the wrapper gets this signal first, it forwards the next one to all
/// processes of the job. By default, processes ignore it.
inline constexpr int whole_job_signal = SIGURG;

/// The time between SIGTERM and SIGKILL, which Slurm calls KillWait.
inline constexpr std::chrono::seconds kill_wait{30};

/// Returns whether Slurm sets a variable to describe one job or step.
bool describes_allocation(std::string_view name);

/// Returns whether Slurm or a worker sets a variable for each job.
bool is_set_for_each_job(std::string_view name);

/// Returns whether a variable of *job* describes the network of its nodes.
bool describes_network(const variables& job, const std::string& name);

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

/// Replaces the paths in *text* that belong to the node of `srun` with those of
/// another node: the folders of the attempt and of its setup.
std::string with_paths_of_node(std::string text, const variables& caller,
                               const variables& node);

/// Returns the environment of `srun` as it is on another node of its job.
/// @param node The environment that the wrapper of that node has.
variables environment_on_node(variables caller, const variables& node);

/// Returns the host names of a job's nodes if they differ, and if each resolves
/// to its entry of *hosts*. Otherwise returns *hosts*.
words choose_node_list(const words& hosts, const variables& job);

/// Replaces each address or host name of a job's node with that node's entry in
/// SLURM_JOB_NODELIST.
words as_in_node_list(words xs, const variables& job);

/// Returns the variables that keep Open MPI on the interfaces of *hosts*; none
/// if *job*, its *script* or a file of Open MPI chooses interfaces.
variables open_mpi_variables(const words& hosts, const variables& job,
                             std::string_view script);

/// Returns the values for `fill_file_pattern` in a job or a step.
std::map<char, std::string> file_pattern_values(const variables& environment);

} // namespace coppice::slurm
