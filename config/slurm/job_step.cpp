// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/job_step.hpp"

#include "config/slurm/allocation.hpp"
#include "config/slurm/gpu_binding.hpp"
#include "config/slurm/job_variables.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <filesystem>
#include <numeric>
#include <set>

namespace coppice::slurm {

namespace {

/// Options of `srun` that a job does not have, or that mean something else.
constexpr auto step_options
  = "error input kill-on-bad-exit label mpi open-mode output overlap";

/// Options that apply to a new job, and not to a step.
constexpr auto allocation_options
  = "begin comment constraint cpus-per-gpu dependency hold mail-type "
    "mem mem-per-cpu mem-per-gpu mincpus nice ntasks-per-gpu partition "
    "propagate "
    "signal "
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

error refuse_step(const variables& job, const std::string& why) {
  return {ec::conflict, "Unable to create step for job "
                          + value_in(job, "SLURM_JOB_ID") + ": " + why};
}

words hosts_of_job(const variables& job) {
  return split_list(value_in(job, "SLURM_JOB_NODELIST"));
}

std::string join_numbers(const std::vector<uint32_t>& xs) {
  return join(xs, ",", [](auto x) { return std::to_string(x); });
}

/// Applies `--nodelist` and `--exclude`. Nodes may have the same host, so a
/// name that is listed twice stands for two of them.
result<std::vector<uint32_t>> find_candidates(const parsed_options& options,
                                              const variables& job) {
  auto hosts = hosts_of_job(job);
  if (hosts.size() < 2)
    return std::vector<uint32_t>{0};
  auto wanted = expand_hosts(options.text("nodelist"));
  auto excluded = expand_hosts(options.text("exclude"));
  if (!wanted || !excluded)
    return invalid_option(wanted ? "exclude" : "nodelist");
  wanted = as_in_node_list(std::move(*wanted), job);
  excluded = as_in_node_list(std::move(*excluded), job);
  std::multiset<std::string> left{wanted->begin(), wanted->end()};
  std::multiset<std::string> avoided{excluded->begin(), excluded->end()};
  auto first = parse_number(options.text("relative", "0"));
  if (!first)
    return invalid_option("relative");
  std::vector<uint32_t> out;
  for (uint32_t i = 0; i < hosts.size(); ++i)
    if (!avoided.extract(hosts[i]) && i >= *first
        && (wanted->empty() || left.extract(hosts[i])))
      out.push_back(i);
  for (auto& name : left)
    if (std::ranges::count(hosts, name) == 0)
      return refuse_step(
        job, "Requested node configuration is not available: its nodes are "
               + join_list(hosts) + ", not " + in_quotes(name));
  return out;
}

result<> plan_tasks(const parsed_options& options, const variables& job,
                    step_plan& out) {
  auto asked = COPPICE_TRY(parse_task_request(options));
  auto candidates = COPPICE_TRY(find_candidates(options, job));
  out.candidates = std::move(candidates);
  auto usable = static_cast<uint32_t>(out.candidates.size());
  if (std::max(asked.min_nodes, 1u) > usable)
    return refuse_step(
      job, "Requested node configuration is not available: it can use "
             + std::to_string(usable) + " of its job's nodes");
  out.nodes = asked.max_nodes > 0   ? std::min(asked.max_nodes, usable)
              : asked.min_nodes > 0 ? asked.min_nodes
                                    : usable;
  auto job_nodes
    = static_cast<uint32_t>(std::max<size_t>(hosts_of_job(job).size(), 1));
  auto job_tasks
    = std::max(count_in_variable(job, "SLURM_NTASKS", job_nodes), 1u);
  out.tasks = asked.tasks > 0            ? asked.tasks
              : asked.tasks_per_node > 0 ? asked.tasks_per_node * out.nodes
              : out.nodes == job_nodes
                ? job_tasks
                : tasks_in_block(job_tasks, job_nodes) * out.nodes;
  out.nodes = std::min(out.nodes, out.tasks);
  return ok();
}

/// Returns whether the step is one with which `mpirun` starts its daemons.
bool starts_mpi_daemons(const parsed_options& options) {
  auto program
    = options.arguments.empty()
        ? ""
        : std::filesystem::path{options.arguments[0]}.filename().string();
  return program == "prted" || program == "orted"
         || program.starts_with("hydra_");
}

result<> plan_gpus(parsed_options options, const variables& job,
                   step_plan& out) {
  out.job_gpus = split_list(value_in(job, gpu_variable_name(job)));
  auto asks = options.has("gres") || options.has("gpus")
              || options.has("gpus-per-node") || options.has("gpus-per-task");
  if (auto inherited = value_in(job, "SLURM_GPUS_PER_TASK");
      !asks && !inherited.empty() && !job.contains("SLURM_STEP_ID"))
    options.given.emplace_back("gpus-per-task", inherited);
  auto gpus = COPPICE_TRY(parse_gpu_options(
    options, tasks_in_block(out.tasks, out.nodes), out.nodes));
  out.gpus = gpus.count;
  out.gpus_per_task
    = parse_gpus(options.text("gpus-per-task")).value_or(gpu_request{}).count;
  return ok();
}

/// Returns the GPUs that a task sees; `nullopt` if it keeps those of its job.
std::optional<words> gpus_of_task(const parsed_options& options,
                                  const step_plan& plan, const step_part& part,
                                  uint32_t local_task) {
  if (part.gpus.empty() && to_lower(options.text("gres")) == "none")
    return words{};
  auto gpus = part.gpus.empty() ? plan.job_gpus : words{};
  for (auto i : part.gpus)
    gpus.push_back(plan.job_gpus.at(i));
  auto binding = plan.gpus_per_task > 0
                   ? "per_task:" + std::to_string(plan.gpus_per_task)
                   : "";
  // A daemon of mpirun starts all tasks of its node.
  if (!starts_mpi_daemons(options))
    binding = options.text("gpu-bind", binding);
  auto out = bind_gpus(binding, gpus, local_task).value_or(gpus);
  return part.gpus.empty() && out == gpus ? std::nullopt : std::optional{out};
}

result<> check_step(const parsed_options& options, const variables& job,
                    const step_plan& x) {
  auto id = value_in(job, "SLURM_JOB_ID");
  auto refuse = [&](const std::string& why) { return refuse_step(job, why); };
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
  COPPICE_TRY(plan_tasks(options, job, out));
  auto block = tasks_in_block(out.tasks, out.nodes);
  auto inherited = options.has("exact")
                     ? 1
                     : count_in_variable(job, "SLURM_CPUS_PER_TASK", 1);
  auto each = parse_count_option(
    options, "cpus-per-task",
    uint64_t{inherited} * block <= out.job_cpus ? std::max(inherited, 1u) : 1);
  auto limit = parse_time_limit(options.text("time", "0"));
  if (!each || !limit)
    return each ? invalid_option("time") : each.error();
  out.cpus_per_task = each.value();
  out.cpus = static_cast<uint32_t>(
    std::min<uint64_t>(uint64_t{each.value()} * block,
                       options.has("overcommit") ? out.job_cpus : UINT32_MAX));
  out.time_limit = *limit;
  auto ignored = options.without_effect;
  for (auto& name : split_list(allocation_options, " "))
    if (options.has(name))
      ignored.push_back(name);
  for (auto* name : {"exclude", "relative"})
    if (options.has(name) && hosts_of_job(job).size() < 2)
      ignored.emplace_back(name);
  out.warnings = {describe_without_effect(ignored),
                  warning_for_gpu_binding(options.text("gpu-bind"))};
  auto okay = plan_gpus(options, job, out);
  if (okay)
    okay = check_step(options, job, out);
  return okay ? result<step_plan>{out} : okay.error();
}

variables task_environment(const parsed_options& options, const variables& job,
                           const step_plan& plan, const step_part& part,
                           uint32_t task) {
  auto tasks = tasks_of_part(plan, part.index);
  auto local_task = task - tasks.front();
  auto out = exported_variables(options.text("export", "ALL"), job);
  for (auto& x : job)
    if (is_set_for_each_job(x.first) || x.first.starts_with("SLURM_")
        || x.first == "TMPDIR" || describes_network(job, x.first))
      out.insert(x);
  auto set = [&](std::string_view names, uint32_t value) {
    for (auto& name : split_list(names, " "))
      out[name] = std::to_string(value);
  };
  out.erase(part_variable);
  set("SLURM_STEP_ID SLURM_STEPID", part.step);
  set("SLURM_PROCID", task);
  set("SLURM_LOCALID", local_task);
  set("SLURM_NODEID", part.index);
  set("SLURM_STEP_NUM_NODES", plan.nodes);
  set("SLURM_STEP_NUM_TASKS", plan.tasks);
  out["SLURM_STEP_TASKS_PER_NODE"] = describe_blocks(plan.tasks, plan.nodes);
  if (!options.has("preserve-env")) {
    set("SLURM_NTASKS SLURM_NPROCS", plan.tasks);
    set("SLURM_NNODES", plan.nodes);
    out["SLURM_TASKS_PER_NODE"] = out["SLURM_STEP_TASKS_PER_NODE"];
  }
  if (options.has("cpus-per-task"))
    set("SLURM_CPUS_PER_TASK", plan.cpus_per_task);
  out["SLURM_GTIDS"] = join_numbers(tasks);
  auto hosts = hosts_of_job(job);
  words own_hosts;
  for (auto rank : part.ranks)
    if (rank < hosts.size())
      own_hosts.push_back(hosts[rank]);
  out["SLURM_STEP_NODELIST"] = join_list(own_hosts);
  out["SLURM_LAUNCH_NODE_IPADDR"]
    = split(value_in(job, addresses_variable, "127.0.0.1"), ',')[0];
  // Each task of an MPI program would silently run as a separate program with
  // one rank. Unless mpirun starts them, these make Open MPI abort with advice,
  // and MPICH ask srun.
  if (plan.tasks > 1 && !starts_mpi_daemons(options)) {
    out["PMI_FD"] = std::to_string(pmi_descriptor);
    out["MPIR_CVAR_PMI_VERSION"] = "1";
    out["PMIX_NAMESPACE"] = "start-MPI-programs-with-mpirun";
  }
  if (auto gpus = gpus_of_task(options, plan, part, local_task)) {
    out[gpu_variable_name(job)] = join_list(*gpus);
    out.erase("HIP_VISIBLE_DEVICES");
  }
  return out;
}

std::string to_string(const step_part& x) {
  return join_numbers({x.step, x.index}) + ' ' + join_numbers(x.ranks) + ' '
         + join_numbers(x.gpus);
}

std::optional<step_part> parse_step_part(std::string_view text) {
  std::vector<std::vector<uint32_t>> lists;
  for (auto& list : split_list(text, " ")) {
    lists.emplace_back();
    for (auto& word : split_list(list))
      lists.back().push_back(
        static_cast<uint32_t>(parse_number(word).value_or(0)));
  }
  lists.resize(3);
  if (lists[0].size() != 2 || lists[0][1] >= lists[1].size())
    return std::nullopt;
  return step_part{lists[0][0], lists[1], lists[0][1], lists[2]};
}

std::vector<uint32_t> tasks_of_part(const step_plan& plan, uint32_t index) {
  std::vector<uint32_t> out(tasks_in_block(plan.tasks, plan.nodes, index));
  std::iota(out.begin(), out.end(),
            index * (plan.tasks / plan.nodes)
              + std::min(index, plan.tasks % plan.nodes));
  return out;
}

words srun_arguments(const parsed_options& options) {
  words out;
  for (auto& [name, value] : options.given)
    out.push_back("--" + name + (value.empty() ? "" : '=' + value));
  out.emplace_back("--");
  out.insert(out.end(), options.arguments.begin(), options.arguments.end());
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
