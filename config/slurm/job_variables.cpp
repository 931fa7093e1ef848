// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/job_variables.hpp"

#include "config/slurm/job_values.hpp"

#include <algorithm>
#include <filesystem>

namespace coppice::slurm {

namespace {

/// Splits the value of `--export` at the commas outside of quotes.
words export_entries(std::string_view value) {
  words out{""};
  char quote = 0;
  for (auto c : value) {
    if (c == ',' && quote == 0) {
      out.emplace_back();
      continue;
    }
    if (quote == 0 ? c == '"' || c == '\'' : c == quote)
      quote = quote == 0 ? c : '\0';
    out.back() += c;
  }
  return out;
}

/// The private TMPDIR of a task ends with its attempt, unlike that of a job.
bool has_private_tmpdir(const variables& xs) {
  return xs.contains("COPPICE_TMPDIR")
         && value_in(xs, "TMPDIR") == xs.at("COPPICE_TMPDIR");
}

} // namespace

bool is_set_for_each_job(std::string_view name) {
  // Users and sites define other variables that begin with SLURM_.
  static const auto of_slurm = split_list(
    "CLUSTER_NAME CPUS_ON_NODE CPUS_PER_GPU CPUS_PER_TASK GPU_BIND GPUS "
    "GPUS_ON_NODE GPUS_PER_NODE GPUS_PER_TASK GTIDS JOB_ACCOUNT "
    "JOB_CPUS_PER_NODE JOB_DEPENDENCY JOB_GID JOB_GPUS JOB_ID JOB_NAME "
    "JOB_NODELIST JOB_NUM_NODES JOB_PARTITION JOB_QOS JOB_UID JOB_USER JOBID "
    "LAUNCH_NODE_IPADDR LOCALID MEM_PER_CPU MEM_PER_GPU MEM_PER_NODE NNODES "
    "NODE_ALIASES NODEID NODELIST NPROCS NTASKS NTASKS_PER_NODE OVERCOMMIT "
    "PRIO_PROCESS PROCID RESTART_COUNT STEPID SUBMIT_DIR SUBMIT_HOST TASK_PID "
    "TASKS_PER_NODE TOPOLOGY_ADDR TOPOLOGY_ADDR_PATTERN WCKEY",
    " ");
  static const auto others
    = split_list("CUDA_DEVICE_ORDER CUDA_VISIBLE_DEVICES ROCR_VISIBLE_DEVICES "
                 "HIP_VISIBLE_DEVICES GPU_DEVICE_ORDINAL HOSTNAME PWD",
                 " ");
  for (auto* prefix :
       {"SLURM_ARRAY_", "SLURM_STEP_", "SLURMD_", "COPPICE_", "PMI_"})
    if (name.starts_with(prefix))
      return true;
  constexpr std::string_view slurm_prefix = "SLURM_";
  return name.starts_with(slurm_prefix)
           ? std::ranges::count(of_slurm, name.substr(slurm_prefix.size())) > 0
           : std::ranges::count(others, name) > 0;
}

variables exported_variables(std::string_view value,
                             const variables& environment) {
  auto entries = export_entries(value);
  auto is_all = [](auto& x) { return lower_case(x) == "all"; };
  variables out;
  if (std::ranges::any_of(entries, is_all))
    out = environment;
  std::erase_if(out, [](auto& x) { return is_set_for_each_job(x.first); });
  if (has_private_tmpdir(environment))
    out.erase("TMPDIR");
  for (auto& entry : entries)
    if (auto equals = entry.find('='); equals != entry.npos)
      out[entry.substr(0, equals)] = entry.substr(equals + 1);
    else if (environment.contains(entry) && !is_all(entry))
      out[entry] = environment.at(entry);
  return out;
}

variables instance_variables(const job_instance& x,
                             const variables& environment) {
  variables out{{"ENVIRONMENT", "BATCH"},
                {"SLURM_CLUSTER_NAME", "coppice"},
                {"SLURM_NODE_ALIASES", "(null)"},
                {"TMPDIR", value_in(environment, "TMPDIR", "/tmp")}};
  if (has_private_tmpdir(environment))
    out["TMPDIR"] = std::filesystem::path{out["TMPDIR"]}.parent_path();
  auto set = [&](std::string_view names, const std::string& value) {
    for (auto& name : split_list(names, " "))
      out[name] = value;
  };
  set("SLURM_JOB_ID SLURM_JOBID", job_number(x.task));
  set("HOSTNAME SLURMD_NODENAME SLURM_JOB_NODELIST SLURM_NODELIST "
      "SLURM_TOPOLOGY_ADDR",
      x.host);
  set("SLURM_TOPOLOGY_ADDR_PATTERN", "node");
  set("SLURM_JOB_NUM_NODES SLURM_NNODES", "1");
  set("SLURM_GTIDS SLURM_LOCALID SLURM_NODEID SLURM_PROCID SLURM_PRIO_PROCESS",
      "0");
  if (x.rank < x.hosts.size()) {
    set("SLURMD_NODENAME SLURM_TOPOLOGY_ADDR", x.hosts[x.rank]);
    set("SLURM_JOB_NODELIST SLURM_NODELIST", join_list(x.hosts));
    set("SLURM_JOB_NUM_NODES SLURM_NNODES", std::to_string(x.hosts.size()));
    set(interface_variable, value_in(environment, "GLOO_SOCKET_IFNAME"));
  }
  if (x.restarts > 0)
    set("SLURM_RESTART_COUNT", std::to_string(x.restarts));
  if (auto gpus = value_in(environment, "ROCR_VISIBLE_DEVICES",
                           value_in(environment, "CUDA_VISIBLE_DEVICES"));
      environment.contains("SLURM_GPUS_ON_NODE"))
    set("SLURM_JOB_GPUS",
        gpus.empty() ? value_in(environment, "CUDA_VISIBLE_DEVICES") : gpus);
  // The ids of the pieces follow that of their job.
  if (auto piece = parse_number(value_in(environment, "COPPICE_PIECE")))
    set("SLURM_ARRAY_JOB_ID", job_number({x.task.product, x.task.binding,
                                          x.task.sequence - *piece - 1}));
  return out;
}

variables environment_on_node(variables caller, const variables& node) {
  constexpr auto folder_variable = "COPPICE_ATTEMPT_FOLDER";
  auto old_folder = value_in(caller, folder_variable);
  if (auto at = value_in(caller, "PATH").find(old_folder);
      !old_folder.empty() && at != std::string::npos)
    caller["PATH"].replace(at, old_folder.size(),
                           value_in(node, folder_variable));
  auto own
    = split_list("CUDA_VISIBLE_DEVICES ROCR_VISIBLE_DEVICES "
                 "HIP_VISIBLE_DEVICES GPU_DEVICE_ORDINAL "
                 "HOSTNAME SLURMD_NODENAME SLURM_TOPOLOGY_ADDR SLURM_JOB_GPUS",
                 " ");
  // Unless the script has chosen an interface for all nodes.
  if (value_in(caller, "GLOO_SOCKET_IFNAME")
      == value_in(caller, interface_variable))
    own.emplace_back("GLOO_SOCKET_IFNAME");
  for (auto& [name, value] : node)
    if (name.starts_with("COPPICE_"))
      own.push_back(name);
  for (auto& name : own)
    if (auto found = node.find(name); found != node.end())
      caller[name] = found->second;
    else
      caller.erase(name);
  return caller;
}

std::map<char, std::string> file_pattern_values(const variables& environment) {
  auto get = [&](auto name, std::string_view fallback = {}) {
    return value_in(environment, name, fallback);
  };
  auto job = get("SLURM_JOB_ID");
  auto step = get("SLURM_STEP_ID");
  auto host = get("SLURMD_NODENAME");
  auto is_address = host.find_first_not_of("0123456789.") == std::string::npos;
  return {{'A', get("SLURM_ARRAY_JOB_ID", job)},
          {'a', get("SLURM_ARRAY_TASK_ID", "4294967294")},
          {'j', job},
          {'J', step.empty() ? job : job + '.' + step},
          {'s', step.empty() ? "batch" : step},
          {'N', is_address ? host : host.substr(0, host.find('.'))},
          {'n', get("SLURM_NODEID", "0")},
          {'t', get("SLURM_PROCID", "0")},
          {'u', get("SLURM_JOB_USER")},
          {'x', get("SLURM_JOB_NAME")}};
}

} // namespace coppice::slurm
