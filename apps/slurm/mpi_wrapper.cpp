// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The first process of each rank of a task with `mpi`. The task looks like a
// Slurm job, so mpirun starts its daemons on the other ranks with `srun`.

#include "apps/slurm/child_processes.hpp"
#include "apps/slurm/session.hpp"
#include "apps/slurm/step_server.hpp"
#include "config/slurm/allocation.hpp"
#include "config/slurm/job_values.hpp"
#include "config/slurm/job_variables.hpp"
#include "runtime/os/files.hpp"
#include "runtime/spec/gang_spec.hpp"
#include "runtime/spec/script.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>

namespace coppice::slurm {

namespace {

/// Comes first in PATH, as `mpirun` and `mpiexec`.
constexpr auto mpirun_script = R"(#!/bin/sh
exec "${0%/*}/../bin/coppice" slurm mpirun "${0##*/}" "$@"
)";

void add_mpi_variables(uint32_t per_node, variables& job) {
  auto nodes = static_cast<uint32_t>(
    parse_number(value_in(job, "COPPICE_NODES")).value_or(1));
  job["SLURM_CPUS_ON_NODE"] = std::to_string(per_node);
  job["SLURM_TASKS_PER_NODE"] = job["SLURM_JOB_CPUS_PER_NODE"]
    = describe_blocks(per_node * nodes, nodes);
  std::error_code ignored;
  job[work_variable] = std::filesystem::current_path(ignored);
  // Unlike a job of sbatch, a task keeps its private TMPDIR.
  job["TMPDIR"] = value_in(job, "COPPICE_TMPDIR", job["TMPDIR"]);
  // Coppice assigns no cores, so tasks that share a node would use the same.
  job.emplace("OMPI_MCA_hwloc_base_binding_policy", "none");
  job.emplace("PRTE_MCA_hwloc_default_binding_policy", "none");
}

/// Replaces this process, so the command is the task's main process.
error run_on_first_rank(const std::filesystem::path& folder, words command,
                        variables job) {
  if (is_mpirun(command[0]))
    return exec_mpirun(command, std::move(job));
  COPPICE_TRY(make_folders(folder / "mpi"));
  for (auto& file : {folder / "mpi/mpirun", folder / "mpi/mpiexec"})
    if (std::ofstream out{file};
        !(out << mpirun_script).flush() || chmod(file.c_str(), 0700) != 0)
      return {ec::system_failure, "cannot write " + file.string()};
  job["PATH"] = (folder / "mpi").string() + ':' + job["PATH"];
  return exec_program(std::move(command), job);
}

command_result serve_until_end(const std::filesystem::path& folder,
                               const variables& job, int stop_signal) {
  block_signals();
  auto server = COPPICE_TRY(step_server::start(folder, job));
  for (;;) {
    auto signal = next_signal(std::chrono::hours{1}, stop_signal);
    if (signal.number == finish_signal)
      return 0;
    if (signal.is_stop) {
      server.await_parts();
      return 128 + stop_signal;
    }
  }
}

} // namespace

error exec_mpirun(const words& command, variables job) {
  auto path = split_list(job["PATH"], ":");
  std::erase(path, value_in(job, "COPPICE_ATTEMPT_FOLDER") + "/slurm/mpi");
  job["PATH"] = join_list(path, ":");
  // mpirun would send the path of this node's folder to all nodes. Each daemon
  // is in the right folder, so the processes stay there.
  auto has_folder = std::ranges::contains(command, "-wdir")
                    || std::ranges::contains(command, "--wdir");
  words argv;
  for (auto& word : command) {
    argv.push_back(word);
    if (!has_folder && (argv.size() == 1 || word == ":"))
      argv.insert(argv.end(), {"-wdir", "/proc/self/cwd"});
  }
  // Each copy of the restart files ends with SIGCONT. Open MPI would pass that
  // on, and fails if its daemons are still starting.
  sigset_t blocked;
  sigemptyset(&blocked);
  sigaddset(&blocked, SIGCONT);
  pthread_sigmask(SIG_BLOCK, &blocked, nullptr);
  return exec_program(std::move(argv), job);
}

command_result wrap_mpi(const words& args) {
  auto job = own_environment();
  if (args.size() < 3 || !job.contains("COPPICE_RANK"))
    return error{ec::invalid_argument, "only a task with --mpi can run this"};
  const std::filesystem::path attempt = value_in(job, "COPPICE_ATTEMPT_FOLDER");
  const words command{args.begin() + 2, args.end()};
  auto script = read_file(attempt / script_file);
  COPPICE_TRY(
    enter_job(job, 0, join_list(command) + (script ? script.value() : "")));
  add_mpi_variables(static_cast<uint32_t>(parse_number(args[0]).value_or(1)),
                    job);
  if (job["COPPICE_RANK"] == "0")
    return run_on_first_rank(attempt / "slurm", command, job);
  return serve_until_end(attempt / "slurm", job,
                         static_cast<int>(parse_number(args[1]).value_or(0)));
}

} // namespace coppice::slurm
