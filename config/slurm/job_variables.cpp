// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/job_variables.hpp"

#include "config/slurm/job_values.hpp"
#include "runtime/os/endpoints.hpp"
#include "runtime/os/files.hpp"
#include "runtime/spec/gang_spec.hpp"
#include "runtime/text/strings.hpp"

#include <arpa/inet.h>
#include <boost/algorithm/string/replace.hpp>

#include <algorithm>
#include <bit>
#include <filesystem>
#include <ranges>
#include <set>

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

/// Returns whether a variable has the value that the node has given it.
bool has_node_default(const variables& job, const std::string& name) {
  return std::ranges::contains(
    split_list(value_in(job, node_defaults_variable), " "),
    name + '=' + value_in(job, name));
}

std::string short_host(const std::string& x) {
  auto is_address = x.find_first_not_of("0123456789.") == std::string::npos;
  return is_address ? x : x.substr(0, x.find('.'));
}

/// Returns the smallest IPv4 subnet with all *hosts*; empty if they are one
/// machine, or in unrelated networks.
std::string subnet_of(const words& hosts) {
  std::set<uint32_t> all;
  for (auto& host : hosts) {
    auto xs = addresses_of(host);
    in_addr address{};
    if (std::ranges::none_of(xs, [&](auto& x) {
          return x.is_shareable()
                 && inet_pton(AF_INET, x.host().c_str(), &address) == 1;
        }))
      return {};
    all.insert(ntohl(address.s_addr));
  }
  auto bits
    = all.size() < 2 ? 0 : std::countl_zero(*all.begin() ^ *all.rbegin());
  if (bits < 8)
    return {};
  const in_addr first{htonl(*all.begin() & ~(UINT32_MAX >> bits))};
  char text[INET_ADDRSTRLEN] = {};
  inet_ntop(AF_INET, &first, text, sizeof(text));
  return text + ('/' + std::to_string(bits));
}

} // namespace

bool describes_allocation(std::string_view name) {
  // Users and sites define other variables that begin with SLURM_.
  static const auto of_slurm = split_list(
    "CLUSTER_NAME CPUS_ON_NODE CPUS_PER_GPU CPUS_PER_TASK DISTRIBUTION "
    "GPU_BIND GPUS GPUS_ON_NODE GPUS_PER_NODE GPUS_PER_TASK GTIDS JOB_ACCOUNT "
    "JOB_CPUS_PER_NODE JOB_DEPENDENCY JOB_END_TIME JOB_GID JOB_GPUS JOB_ID "
    "JOB_NAME JOB_NODELIST JOB_NUM_NODES JOB_PARTITION JOB_QOS JOB_START_TIME "
    "JOB_UID JOB_USER JOBID LAUNCH_NODE_IPADDR LOCALID MEM_PER_CPU MEM_PER_GPU "
    "MEM_PER_NODE NNODES NODE_ALIASES NODEID NODELIST NPROCS OVERCOMMIT "
    "PRIO_PROCESS PROCID RESTART_COUNT STEPID SUBMIT_DIR SUBMIT_HOST TASK_PID "
    "TASKS_PER_NODE TOPOLOGY_ADDR TOPOLOGY_ADDR_PATTERN TRES_PER_TASK WCKEY",
    " ");
  for (auto* prefix :
       {"SLURM_ARRAY_", "SLURM_NTASKS", "SLURM_SRUN_", "SLURM_STEP_", "SLURMD_",
        "PMI_", "PMIX_NAMESPACE", "PMIX_RANK", "PMIX_SERVER_"})
    if (name.starts_with(prefix))
      return true;
  constexpr std::string_view slurm_prefix = "SLURM_";
  return name.starts_with(slurm_prefix)
         && std::ranges::contains(of_slurm, name.substr(slurm_prefix.size()));
}

bool is_set_for_each_job(std::string_view name) {
  static const auto others
    = split_list("CUDA_DEVICE_ORDER CUDA_VISIBLE_DEVICES ROCR_VISIBLE_DEVICES "
                 "HIP_VISIBLE_DEVICES GPU_DEVICE_ORDINAL HOSTNAME PWD",
                 " ");
  return describes_allocation(name) || name.starts_with("COPPICE_")
         || std::ranges::contains(others, name);
}

bool describes_network(const variables& job, const std::string& name) {
  return (name == "MASTER_ADDR" && job.contains(node_defaults_variable))
         || has_node_default(job, name)
         || (name.ends_with("_if_include")
             && value_in(job, name) == value_in(job, subnet_variable));
}

variables exported_variables(std::string_view value,
                             const variables& environment) {
  auto entries = export_entries(value);
  auto is_all = [](auto& x) { return to_lower(x) == "all"; };
  variables out;
  if (std::ranges::any_of(entries, is_all))
    out = environment;
  std::erase_if(out, [&](auto& x) {
    return is_set_for_each_job(x.first)
           || describes_network(environment, x.first);
  });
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
    // MPICH's mpirun would copy this node's variables, such as its GPUs, over
    // those that `srun` gives each node.
    set("HYDRA_ENV", value_in(environment, "HYDRA_ENV", "none"));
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

std::string with_paths_of_node(std::string text, const variables& caller,
                               const variables& node) {
  for (auto* name : {work_variable, "COPPICE_ATTEMPT_FOLDER",
                     "COPPICE_ENVIRONMENT", "COPPICE_TMPDIR"})
    if (caller.contains(name) && node.contains(name))
      boost::replace_all(text, caller.at(name), node.at(name));
  return text;
}

variables environment_on_node(variables caller, const variables& node) {
  const auto original = caller;
  for (auto& [name, value] : caller)
    value = with_paths_of_node(value, original, node);
  auto own
    = split_list("CUDA_VISIBLE_DEVICES ROCR_VISIBLE_DEVICES "
                 "HIP_VISIBLE_DEVICES GPU_DEVICE_ORDINAL "
                 "HOSTNAME SLURMD_NODENAME SLURM_TOPOLOGY_ADDR SLURM_JOB_GPUS",
                 " ");
  // A setting that the script has changed applies to all nodes.
  for (auto& entry : split_list(value_in(node, node_defaults_variable), " "))
    if (auto name = entry.substr(0, entry.find('='));
        has_node_default(caller, name))
      own.push_back(name);
  for (auto& [name, value] : node)
    if (name.starts_with("COPPICE_") && name != limits_variable
        && name != umask_variable)
      own.push_back(name);
  for (auto& name : own)
    if (auto found = node.find(name); found != node.end())
      caller[name] = found->second;
    else
      caller.erase(name);
  // The first node has decided whether the list has names or addresses.
  auto hosts = split_list(value_in(caller, "SLURM_JOB_NODELIST"));
  if (auto rank = parse_number(value_in(node, "COPPICE_RANK"));
      rank && *rank < hosts.size())
    caller["SLURMD_NODENAME"] = caller["SLURM_TOPOLOGY_ADDR"] = hosts[*rank];
  return caller;
}

words choose_node_list(const words& hosts, const variables& job) {
  auto names = split_list(value_in(job, host_names_variable));
  // Open MPI compares names without their domains.
  std::set<std::string> seen;
  auto fit = std::ranges::equal(names, hosts, [&](auto& name, auto& host) {
    return seen.insert(short_host(name)).second && resolves_to(name, host);
  });
  return fit ? names : hosts;
}

words as_in_node_list(words xs, const variables& job) {
  auto listed = split_list(value_in(job, "SLURM_JOB_NODELIST"));
  variables entries;
  for (auto* form :
       {"SLURM_JOB_NODELIST", addresses_variable, host_names_variable})
    if (auto all = split_list(value_in(job, form)); all.size() == listed.size())
      for (auto [name, entry] : std::views::zip(all, listed))
        entries.insert({{name, entry}, {short_host(name), entry}});
  for (auto& x : xs)
    x = value_in(entries, x, x);
  return xs;
}

variables open_mpi_variables(const words& hosts, const variables& job,
                             std::string_view script) {
  auto names = join(std::views::keys(job), " ");
  auto own_file = value_in(job, "HOME") + "/.openmpi/mca-params.conf";
  // Open MPI refuses to both include and exclude interfaces.
  for (auto* key : {"_if_include", "_if_exclude"})
    if (script.contains(key) || names.contains(key)
        || file_contains(own_file, key)
        || file_contains("/etc/openmpi/openmpi-mca-params.conf", key))
      return {};
  // mpirun passes its settings to all nodes, whose interfaces have other names.
  auto subnet = subnet_of(hosts);
  if (subnet.empty() || has_infiniband())
    return {};
  return {{subnet_variable, subnet},
          {"OMPI_MCA_btl_tcp_if_include", subnet},
          {"OMPI_MCA_oob_tcp_if_include", subnet},
          {"PRTE_MCA_prte_if_include", subnet}};
}

std::map<char, std::string> file_pattern_values(const variables& environment) {
  auto get = [&](auto name, std::string_view fallback = {}) {
    return value_in(environment, name, fallback);
  };
  auto job = get("SLURM_JOB_ID");
  auto step = get("SLURM_STEP_ID");
  return {{'A', get("SLURM_ARRAY_JOB_ID", job)},
          {'a', get("SLURM_ARRAY_TASK_ID", "4294967294")},
          {'j', job},
          {'J', step.empty() ? job : job + '.' + step},
          {'s', step.empty() ? "batch" : step},
          {'N', short_host(get("SLURMD_NODENAME"))},
          {'n', get("SLURM_NODEID", "0")},
          {'t', get("SLURM_PROCID", "0")},
          {'u', get("SLURM_JOB_USER")},
          {'x', get("SLURM_JOB_NAME")}};
}

} // namespace coppice::slurm
