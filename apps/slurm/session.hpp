// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "apps/cli/command.hpp"
#include "config/slurm/option_parser.hpp"

#include <filesystem>
#include <optional>

// What all of Slurm's commands have in common.

namespace coppice::slurm {

/// The state of one invocation of a Slurm command: its name and its connection.
class session {
public:
  explicit session(std::string name) : name_(std::move(name)) {}

  /// Returns the client's context, which is made when it is first needed.
  result<context*> cluster();

  /// Sends a request. A refusal of the whole request is an error.
  result<proto::Reply> ask(proto::Request request);

  /// Lists the nodes. Without a leader, a manager's last copy of the list is
  /// enough if it has any workers.
  result<proto::NodesReply> nodes();

  /// Lists the nodes with their current state and work.
  result<proto::NodesReply> complete_nodes(std::chrono::milliseconds timeout
                                           = client_options{}.patience);

  /// Prints "NAME: TEXT" as one line of standard error.
  void report(const std::string& text) const;

  /// Prints a warning, unless *text* is empty.
  void warn(const std::string& text) const;

private:
  std::string name_;
  std::optional<context> context_;
};

/// A command's exit code, or an error that has not been printed yet.
using command_result = result<int>;

variables own_environment();

/// Returns the user's login; inside a job, that of its submitter.
std::string own_user();

/// Returns the folder that the wrapper has made for the job that this process
/// belongs to; empty outside of a job.
std::filesystem::path job_folder();

/// Name of a marker file in `job_folder()`. It tells the job's wrapper that a
/// requeue is pending.
inline constexpr auto requeue_mark = "requeue";

/// Creates links to this program in *folder*, one for each of *names*.
result<> create_links(const std::filesystem::path& folder, const words& names);

/// The version whose behaviour the commands follow. Tools parse this.
inline constexpr auto slurm_version = "slurm 22.05.8";

/// Adds the format of dates in SLURM_TIME_FORMAT to *options*.
parsed_options add_time_format(const session& self, parsed_options options);

words command_names();

const option_table& squeue_options();
const option_table& sacct_options();
const option_table& sinfo_options();
const option_table& scancel_options();
const option_table& scontrol_options();

const option_table& sacctmgr_options();

const option_table& sshare_options();

command_result sbatch(session& self, const parsed_options& options);
command_result srun(session& self, const parsed_options& options);
command_result salloc(session& self, const parsed_options& options);

command_result sacctmgr(session& self, const parsed_options& options);

command_result sshare(session& self, const parsed_options& options);

command_result squeue(session& self, const parsed_options& options);
command_result sacct(session& self, const parsed_options& options);
command_result sinfo(session& self, const parsed_options& options);
command_result scancel(session& self, const parsed_options& options);
command_result scontrol(session& self, const parsed_options& options);

/// The subcommands of `scontrol` that only read.
/// @param args The words after the subcommand.
command_result show_entity(session& self, const words& args,
                           const parsed_options& options);
command_result write_batch_script(session& self, const words& args);

/// Runs `srun` outside of a job: submits one, and follows it.
command_result srun_as_job(session& self, const parsed_options& options);

/// Adds Slurm's variables to the environment *job* of a wrapper, and creates
/// the links to Slurm's commands.
/// @param script What the job runs, in case it chooses Open MPI's interfaces.
result<> enter_job(variables& job, uint32_t restarts, std::string_view script);

/// Runs the script on standard input as a job. Every task that `sbatch` submits
/// runs this wrapper.
/// @param args The task's script, `job_mark`, the name of the job's script, and
///             its arguments.
command_result wrap_job(session& self, const words& args);

/// Runs a rank of a task with `mpi`.
/// @param args The processes for each node, the number of the stop signal, and
///             the command.
command_result wrap_mpi(const words& args);

/// Replaces this process with the mpirun of such a task, unless that fails.
error exec_mpirun(const words& command, variables job);

/// Stands in for an `srun` on another node of the job: passes on input and
/// signals, prints its output, and exits with its code.
/// @param args The rank, a name for the step, and the arguments of that `srun`.
command_result reach_node(session& self, const words& args);

/// Connects its standard input and output to a step of this node's wrapper.
/// @param args The attempt of the job, and the name of the step.
command_result relay_step(const words& args);

} // namespace coppice::slurm
