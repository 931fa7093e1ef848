// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/job_step.hpp"

#include "config/slurm/allocation.hpp"
#include "config/slurm/job_variables.hpp"

#include <algorithm>

namespace coppice::slurm {

namespace {

/// Options of `srun` that a job does not have, or that mean something else.
constexpr auto step_options
  = "error input kill-on-bad-exit label mpi open-mode output overlap";

/// Options that apply to a new job, and not to a step.
constexpr auto allocation_options
  = "begin comment constraint cpus-per-gpu dependency exclude hold mail-type "
    "mem mem-per-cpu mem-per-gpu mincpus nice ntasks-per-gpu partition signal "
    "wckey";

std::string gpu_variable_name(const variables& job) {
  return value_in(job, "ROCR_VISIBLE_DEVICES").empty() ? "CUDA_VISIBLE_DEVICES"
                                                       : "ROCR_VISIBLE_DEVICES";
}

uint32_t count_in_variable(const variables& job, std::string_view name,
                           uint32_t fallback) {
  return static_cast<uint32_t>(
    parse_number(value_in(job, name), 1'000'000).value_or(fallback));
}

result<> plan_gpus(parsed_options options, const variables& job,
                   step_plan& out) {
  out.job_gpus = split_list(value_in(job, gpu_variable_name(job)));
  auto asks = options.has("gres") || options.has("gpus")
              || options.has("gpus-per-node") || options.has("gpus-per-task");
  if (auto inherited = value_in(job, "SLURM_GPUS_PER_TASK");
      !asks && !inherited.empty() && !job.contains("SLURM_STEP_ID"))
    options.given.emplace_back("gpus-per-task", inherited);
  auto gpus = parse_gpu_options(options, out.tasks);
  if (!gpus)
    return gpus.error();
  out.gpus = gpus.value().count;
  out.gpus_per_task
    = parse_gpus(options.text("gpus-per-task")).value_or(gpu_request{}).count;
  return ok();
}

result<> check_step(const parsed_options& options, const variables& job,
                    const step_plan& x) {
  auto id = value_in(job, "SLURM_JOB_ID");
  auto refuse = [&](const std::string& why) {
    return error{ec::conflict,
                 "Unable to create step for job " + id + ": " + why};
  };
  if (options.text("jobid", id) != id)
    return refuse("--jobid names another job; use 'coppice exec'");
  if (options.text("mpi", "none") != "none" && x.tasks > 1)
    return refuse("Coppice has no --mpi=" + options.text("mpi")
                  + "; start MPI programs with mpirun");
  if (x.cpus > x.job_cpus)
    return refuse("More processors requested than permitted");
  if (x.gpus > x.job_gpus.size())
    return refuse("Invalid generic resource (gres) specification");
  return ok();
}

} // namespace

result<step_plan> plan_step(const parsed_options& options,
                            const variables& job) {
  step_plan out;
  out.job_cpus = count_in_variable(job, "SLURM_CPUS_ON_NODE", 1);
  // A step inside a step would wait for its own processors.
  out.overlaps = options.has("overlap") || job.contains("SLURM_STEP_ID");
  auto tasks
    = parse_task_count(options, count_in_variable(job, "SLURM_NTASKS", 1));
  if (!tasks)
    return tasks.error();
  out.tasks = std::max(tasks.value(), 1u);
  auto inherited = count_in_variable(job, "SLURM_CPUS_PER_TASK", 1);
  auto each = parse_count_option(options, "cpus-per-task",
                                 uint64_t{inherited} * out.tasks <= out.job_cpus
                                   ? std::max(inherited, 1u)
                                   : 1);
  auto limit = parse_time_limit(options.text("time", "0"));
  if (!each || !limit)
    return each ? invalid_option("time") : each.error();
  out.cpus = static_cast<uint32_t>(
    std::min<uint64_t>(uint64_t{each.value()} * out.tasks, UINT32_MAX));
  out.time_limit = *limit;
  auto ignored = options.without_effect;
  for (auto& name : split_list(allocation_options, " "))
    if (options.has(name))
      ignored.push_back(name);
  out.warning = describe_without_effect(ignored);
  auto okay = plan_gpus(options, job, out);
  if (okay)
    okay = check_step(options, job, out);
  return okay ? result<step_plan>{out} : okay.error();
}

variables task_environment(const parsed_options& options, const variables& job,
                           const step_plan& plan, uint32_t step, uint32_t task,
                           const std::vector<uint32_t>& gpus) {
  auto out = exported_variables(options.text("export", "ALL"), job);
  for (auto& x : job)
    if (is_set_for_each_job(x.first))
      out.insert(x);
  auto set = [&](std::string_view names, uint32_t value) {
    for (auto& name : split_list(names, " "))
      out[name] = std::to_string(value);
  };
  set("SLURM_STEP_ID SLURM_STEPID", step);
  set("SLURM_PROCID SLURM_LOCALID", task);
  set("SLURM_STEP_NUM_NODES", 1);
  set("SLURM_STEP_NUM_TASKS SLURM_STEP_TASKS_PER_NODE", plan.tasks);
  if (!options.has("preserve-env"))
    set("SLURM_NTASKS SLURM_NPROCS SLURM_TASKS_PER_NODE", plan.tasks);
  if (options.has("cpus-per-task"))
    set("SLURM_CPUS_PER_TASK", plan.cpus / plan.tasks);
  words numbers;
  for (uint32_t i = 0; i < plan.tasks; ++i)
    numbers.push_back(std::to_string(i));
  out["SLURM_GTIDS"] = join_list(numbers);
  out["SLURM_STEP_NODELIST"] = value_in(job, "SLURM_JOB_NODELIST");
  out["SLURM_LAUNCH_NODE_IPADDR"] = "127.0.0.1";
  // An unusable descriptor makes MPICH abort. Otherwise each task would
  // silently run as a separate program with one rank.
  if (plan.tasks > 1)
    out["PMI_FD"] = "1023";
  words devices;
  for (size_t i = 0; i < gpus.size(); ++i)
    if (plan.gpus_per_task == 0 || i / plan.gpus_per_task == task)
      devices.push_back(plan.job_gpus.at(gpus[i]));
  if (!gpus.empty() || lower_case(options.text("gres")) == "none") {
    out[gpu_variable_name(job)] = join_list(devices);
    out.erase("HIP_VISIBLE_DEVICES");
  }
  return out;
}

std::pair<parsed_options, words>
split_srun_options(const parsed_options& options) {
  auto job = options;
  words step;
  for (auto& name : split_list(step_options, " ")) {
    if (auto value = options.text(name); options.has(name))
      step.push_back("--" + name + (value.empty() ? "" : '=' + value));
    job.erase(name);
  }
  // The output goes to the log of the task, and the job does not restart.
  job.given.emplace_back("output", "");
  job.given.emplace_back("no-requeue", "");
  step.emplace_back("--");
  step.insert(step.end(), options.arguments.begin(), options.arguments.end());
  return {job, step};
}

} // namespace coppice::slurm
