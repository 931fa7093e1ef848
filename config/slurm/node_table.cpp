// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/node_table.hpp"

#include "config/slurm/allocation.hpp"
#include "config/slurm/listing.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace coppice::slurm {

namespace {

// clang-format off
constexpr listing_field node_fields[] = {
  {'P', "Partition",     "PARTITION",        "marked"},
  {'R', "PartitionName", "PARTITION",        "partition"},
  {'a', "Available",     "AVAIL",            "available"},
  {'l', "Time",          "TIMELIMIT",        "timelimit"},
  {'p', "PriorityTier",  "PRIO_TIER",        "tier"},
  {'D', "Nodes",         "NODES",            "count"},
  {'t', "StateCompact",  "STATE",            "shortstate"},
  {'T', "StateLong",     "STATE",            "state"},
  {'N', "NodeList",      "NODELIST",         "nodes"},
  {'n', "NodeHost",      "HOSTNAMES",        "host"},
  {'c', "CPUs",          "CPUS",             "cpus"},
  {'C', "CPUsState",     "CPUS(A/I/O/T)",    "cpustates"},
  {'F', "NodeAIOT",      "NODES(A/I/O/T)",   "nodestates"},
  {'O', "CPUsLoad",      "CPU_LOAD",         "load"},
  {'m', "Memory",        "MEMORY",           "memory"},
  {'e', "FreeMem",       "FREE_MEM",         "freememory"},
  {'G', "Gres",          "GRES",             "gres"},
  {0,   "GresUsed",      "GRES_USED",        "gresused"},
  {'f', "Features",      "AVAIL_FEATURES",   "features"},
  {'E', "Reason",        "REASON",           "reason"},
  {'b', "features_act",  "ACTIVE_FEATURES",  "features"},
  {'o', "NodeAddr",      "NODE_ADDR",        "host"},
  {'A', "NodeAI",        "NODES(A/I)",       "usednodes"},
  {0,   "StateComplete", "STATECOMPLETE",    "state"},
  {0,   "Priority",      "PRIO_TIER",        "tier"},
  {'B', "MaxCPUsPerNode", "MAX_CPUS_PER_NODE", ""},
  {'d', "Disk",          "TMP_DISK",         ""},
  {'g', "Groups",        "GROUPS",           ""},
  {'h', "OverSubscribe", "OVERSUBSCRIBE",    ""},
  {'H', "TimeStamp",     "TIMESTAMP",        ""},
  {'I', "PriorityJobFactor", "PRIO_JOB_FACTOR", ""},
  {'L', "DefaultTime",   "DEFAULTTIME",      ""},
  {'M', "PreemptMode",   "PREEMPT_MODE",     ""},
  {'r', "Root",          "ROOT",             ""},
  {'s', "Size",          "JOB_SIZE",         ""},
  {'S', "AllocNodes",    "ALLOCNODES",       ""},
  {'u', "User",          "USER",             ""},
  {'U', "UserLong",      "USER",             ""},
  {'v', "Version",       "VERSION",          ""},
  {'V', "Cluster",       "CLUSTER",          ""},
  {'w', "Weight",        "WEIGHT",           ""},
  {'X', "Sockets",       "SOCKETS",          ""},
  {'Y', "Cores",         "CORES",            ""},
  {'z', "SocketCoreThread", "S:C:T",         ""},
  {'Z', "Threads",       "THREADS",          ""},
};
// clang-format on

constexpr auto empty_node_fields = "AllocMem Comment Extra Port";

bool is_usable(const proto::Node& x) {
  return x.state() == "healthy" && x.drained_ms() == 0 && !x.quarantined();
}

uint32_t busy_slots(const proto::Node& x) {
  return std::min(std::max(x.resources().promised_slots(), x.leased()),
                  x.slots());
}

using node_partitions = std::map<std::string, std::vector<const proto::Node*>>;

node_partitions partitions_of(const proto::NodesReply& cluster) {
  node_partitions out;
  std::vector<const proto::Node*> workers;
  for (auto& x : cluster.nodes()) {
    if (!x.worker())
      continue;
    workers.push_back(&x);
    if (auto name = label_of(x, "partition"); !name.empty())
      out[name].push_back(&x);
  }
  out.try_emplace(default_partition, workers);
  return out;
}

/// Returns the short and the long name of a node's state.
std::pair<std::string, std::string> node_state(const proto::Node& x) {
  if (x.state() != "healthy")
    return {"down*", "down*"};
  if (x.drained_ms() != 0 || x.quarantined())
    return {x.leased() > 0 ? "drng" : "drain",
            x.leased() > 0 ? "draining" : "drained"};
  if (x.leased() == 0)
    return {"idle", "idle"};
  if (std::max(x.resources().promised_slots(), x.leased()) < x.slots())
    return {"mix", "mixed"};
  return {"alloc", "allocated"};
}

variables node_row(const proto::Node& x, const std::string& partition,
                   bool is_default) {
  auto& own = x.resources();
  auto type = label_of(x, "gpu");
  auto gres = [&](uint32_t count) {
    return own.gpus() == 0
             ? "(null)"
             : "gpu:" + (type.empty() || type == "yes" ? "" : type + ':')
                 + std::to_string(count);
  };
  words features;
  for (auto& label : x.labels())
    if (auto equals = label.find('=');
        !label.starts_with("partition=") && !label.starts_with('@'))
      features.push_back(label.ends_with("=yes") ? label.substr(0, equals)
                                                 : label.substr(equals + 1));
  auto [short_state, state] = node_state(x);
  auto load = std::to_string(own.load());
  return {{"marked", partition + (is_default ? "*" : "")},
          {"partition", partition},
          {"available", "up"},
          {"timelimit", "infinite"},
          {"tier", "1"},
          {"shortstate", short_state},
          {"state", state},
          {"host", x.host()},
          {"cpus", std::to_string(x.slots())},
          {"load", load.substr(0, load.find('.') + 3)},
          {"memory", std::to_string(own.ram_bytes() >> 20)},
          {"freememory",
           std::to_string(
             (own.ram_bytes() - std::min(own.ram_bytes(), own.used_ram_bytes()))
             >> 20)},
          {"gres", gres(own.gpus())},
          {"gresused", gres(own.promised_gpus())},
          {"features", features.empty() ? "(null)" : join_list(features)},
          {"reason", x.notes().empty() ? "none" : x.notes(0)}};
}

/// Nodes that `sinfo` prints on one line.
struct node_group {
  void add(const proto::Node& x) {
    auto busy = busy_slots(x);
    if (!seen.insert(x.name()).second)
      return; // It is in two partitions, which this line does not show.
    names.push_back(x.name());
    ++nodes[x.leased() > 0 ? 0 : is_usable(x) ? 1 : 2];
    cpus[0] += busy;
    cpus[is_usable(x) ? 1 : 2] += x.slots() - busy;
  }

  variables finish() && {
    auto text = [](const std::array<uint64_t, 3>& x) {
      return join_list({std::to_string(x[0]), std::to_string(x[1]),
                        std::to_string(x[2]),
                        std::to_string(x[0] + x[1] + x[2])},
                       "/");
    };
    row.merge(variables{
      {"count", std::to_string(names.size())},
      {"nodes", compress_hosts(names)},
      {"nodestates", text(nodes)},
      {"usednodes", std::to_string(nodes[0]) + '/' + std::to_string(nodes[1])},
      {"totalcpus", std::to_string(cpus[0] + cpus[1] + cpus[2])},
      {"cpustates", text(cpus)}});
    return std::move(row);
  }

  variables row;
  words names{};
  std::set<std::string> seen{};
  /// Counts of nodes and of CPUs that are allocated, idle, and unavailable.
  std::array<uint64_t, 3> nodes{};
  std::array<uint64_t, 3> cpus{};
};

bool is_node_selected(const proto::Node& x, const variables& row,
                      const parsed_options& options) {
  auto passes = [](const words& wanted, const auto& test) {
    return wanted.empty() || std::ranges::any_of(wanted, test);
  };
  if ((options.has("list-reasons") && is_usable(x))
      || options.has(x.state() == "healthy" ? "dead" : "responding"))
    return false;
  return passes(options.list("partition"),
                [&](auto& y) { return y == row.at("partition"); })
         && passes(expand_hosts(options.text("nodes")).value_or(words{""}),
                   [&](auto& y) { return y == x.name(); })
         && passes(options.list("states"), [&](auto& y) {
              auto state = to_lower(y);
              return state == "all" || row.at("state").starts_with(state)
                     || row.at("shortstate") == state;
            });
}

result<listing_layout> node_layout(const parsed_options& options,
                                   size_t partition_width, size_t name_width) {
  if (options.has("Format"))
    return parse_named_format(options.text("Format"), node_fields,
                              empty_node_fields);
  auto partition = std::to_string(partition_width) + 'P';
  auto format = options.has("list-reasons") ? "%20E %9u %19H %N"
                : options.has("Node") ? '%' + std::to_string(name_width)
                                          + "N %.6D %." + partition + " %6t"
                : options.has("summarize")
                  ? '%' + partition + " %.5a %.10l %.16F %N"
                  : '%' + partition + " %.5a %.10l %.6D %."
                      + (options.has("long") ? "11T" : "6t") + " %N";
  return parse_percent_format(options.text("format", format), node_fields);
}

} // namespace

result<std::string> render_partitions(const proto::NodesReply& cluster,
                                      const parsed_options& options) {
  auto partitions = partitions_of(cluster);
  size_t partition_width = 9;
  size_t name_width = 9;
  for (auto& [name, nodes] : partitions)
    for (auto* x : nodes) {
      partition_width = std::max(partition_width, name.size());
      name_width = std::max(name_width, x->name().size());
    }
  auto layout = COPPICE_TRY(node_layout(options, partition_width, name_width));
  std::map<std::pair<std::string, std::string>, node_group> groups;
  for (auto& [name, nodes] : partitions)
    for (auto* x : nodes)
      if (auto row = node_row(*x, name, name == default_partition);
          is_node_selected(*x, row, options))
        groups
          .try_emplace(
            {options.has("Node") ? x->name() : "", render_row(layout, row)},
            node_group{row})
          .first->second.add(*x);
  std::vector<variables> rows;
  for (auto& [key, group] : groups)
    rows.push_back(std::move(group).finish());
  COPPICE_TRY(
    sort_rows(rows, options.text("sort", options.has("Node") ? "N" : "P,-t"),
              node_fields));
  auto out = options.has("noheader") ? "" : render_heading(layout) + '\n';
  for (auto& row : rows)
    out += render_row(layout, row) + '\n';
  return out;
}

variables node_details(const proto::NodesReply& cluster, bool is_one_line) {
  static const words lines{
    "NodeName={{name}}",
    "CPUAlloc={{busy}} CPUEfctv={{cpus}} CPUTot={{cpus}} CPULoad={{load}}",
    "AvailableFeatures={{features}}",
    "ActiveFeatures={{features}}",
    "Gres={{gres}}",
    "NodeAddr={{host}} NodeHostName={{host}}",
    "RealMemory={{memory}} FreeMem={{freememory}}",
    "State={{state}}",
    "Partitions={{partition}}",
    "CfgTRES=cpu={{cpus}},mem={{memory}}M"};
  std::map<const proto::Node*, words> partitions;
  for (auto& [name, nodes] : partitions_of(cluster))
    for (auto* x : nodes)
      partitions[x].push_back(name);
  variables out;
  for (auto& [x, names] : partitions) {
    auto row = node_row(*x, join_list(names), false);
    row["name"] = x->name();
    row["busy"] = std::to_string(busy_slots(*x));
    row["state"] = row["state"] == "draining"  ? "MIXED+DRAIN"
                   : row["state"] == "drained" ? "IDLE+DRAIN"
                   : row["state"] == "down*"   ? "DOWN+NOT_RESPONDING"
                                               : to_upper(row["state"]);
    out[x->name()] = render_details(lines, row, is_one_line);
  }
  return out;
}

variables partition_details(const proto::NodesReply& cluster,
                            bool is_one_line) {
  static const words lines{
    "PartitionName={{partition}}",
    "AllowGroups=ALL AllowAccounts=ALL AllowQos=ALL",
    "AllocNodes=ALL Default={{default}} QoS=N/A",
    "DefaultTime=NONE",
    "MaxNodes=UNLIMITED MaxTime=UNLIMITED MinNodes=0",
    "Nodes={{nodes}}",
    "PriorityJobFactor=1 PriorityTier=1",
    "State=UP TotalCPUs={{totalcpus}} TotalNodes={{count}}",
    "DefMemPerNode=UNLIMITED MaxMemPerNode=UNLIMITED"};
  variables out;
  for (auto& [name, nodes] : partitions_of(cluster)) {
    node_group group{
      variables{{"partition", name},
                {"default", name == default_partition ? "YES" : "NO"}}};
    for (auto* x : nodes)
      group.add(*x);
    out[name] = render_details(lines, std::move(group).finish(), is_one_line);
  }
  return out;
}

} // namespace coppice::slurm
