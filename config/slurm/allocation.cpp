// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/allocation.hpp"

#include "runtime/spec/task_resources.hpp"
#include "runtime/text/spelling.hpp"

#include <algorithm>

namespace coppice::slurm {

namespace {

using node_list = std::vector<const proto::Node*>;

error cannot_submit(const std::string& why) {
  return {ec::conflict, "Batch job submission failed: " + why};
}

error needs_several_nodes(const std::string& why) {
  return {ec::conflict, "Coppice runs each job on a single node, but " + why};
}

bool has_label(const proto::Node& x, const std::string& label) {
  return std::ranges::count(x.labels(), label) > 0;
}

/// Returns the node label that stands for the Slurm feature *name*: NAME=yes,
/// or any label with NAME as its value. Empty if there is none.
std::string label_for_feature(const node_list& nodes, const std::string& name) {
  auto wanted = lower_case(name);
  for (auto* node : nodes)
    for (auto& label : node->labels())
      if (auto text = lower_case(label); text == wanted
                                         || text == wanted + "=yes"
                                         || text.ends_with('=' + wanted))
        return label;
  return {};
}

/// Applies the options of a job one after the other, narrowing down the nodes
/// that can run it.
class allocation_planner {
public:
  allocation_planner(const parsed_options& options,
                     const proto::NodesReply& cluster)
    : options_(options) {
    for (auto& x : cluster.nodes())
      if (x.worker())
        workers_.push_back(&x);
    nodes_ = workers_;
    may_grow_ = workers_.empty() || !cluster.fleets().empty();
  }

  result<allocation> plan() {
    using self = allocation_planner;
    for (auto step :
         {&self::count_tasks, &self::compute_memory, &self::choose_nodes,
          &self::choose_partition, &self::choose_features, &self::check_size})
      if (auto okay = (this->*step)(); !okay)
        return okay.error();
    warn_of_unknown_size();
    return std::move(out_);
  }

private:
  /// Whether a node is large enough for the job.
  enum class fit { yes, unknown, no };

  result<> count_tasks() {
    auto tasks = parse_task_count(options_, 1);
    auto gpus
      = tasks ? parse_gpu_options(options_, tasks.value()) : tasks.error();
    if (!gpus)
      return gpus.error();
    out_.gpus = gpus.value();
    std::map<std::string, uint32_t> n{{"ntasks-per-gpu", 0},
                                      {"cpus-per-task", 1},
                                      {"cpus-per-gpu", 0},
                                      {"mincpus", 1}};
    for (auto& [name, value] : n) {
      auto count = parse_count_option(options_, name, value);
      if (!count)
        return count.error();
      value = count.value();
    }
    out_.tasks = std::max(tasks.value(), n["ntasks-per-gpu"] * out_.gpus.count);
    auto slots = std::max<uint64_t>(
      {uint64_t{out_.tasks} * n["cpus-per-task"],
       uint64_t{out_.gpus.count} * n["cpus-per-gpu"], n["mincpus"]});
    if (slots > 1'000)
      return needs_several_nodes("this one asks for more than 1000 CPUs");
    out_.slots = static_cast<uint32_t>(slots);
    return ok();
  }

  result<> compute_memory() {
    auto given = 0;
    for (auto [name, count] : {std::pair{"mem", 1u},
                               {"mem-per-cpu", out_.slots},
                               {"mem-per-gpu", out_.gpus.count}}) {
      if (!options_.has(name))
        continue;
      auto mib = parse_memory(options_.text(name));
      if (!mib)
        return invalid_option(name);
      if (++given > 1)
        return error{
          ec::conflict,
          "--mem, --mem-per-cpu, and --mem-per-gpu are mutually exclusive."};
      if (count == 0)
        return error{ec::conflict, "--mem-per-gpu needs GPUs"};
      wants_all_ram_ = *mib == 0;
      out_.ram_mib = *mib == 0
                       ? 0
                       : std::clamp(*mib * count, min_task_ram_bytes >> 20,
                                    max_task_ram_bytes >> 20);
    }
    return ok();
  }

  /// Finds a worker by its name, or by that of its machine.
  const proto::Node* find_node(const std::string& name) const {
    auto found = std::ranges::find(workers_, name, &proto::Node::name);
    if (found == workers_.end())
      found = std::ranges::find(workers_, name, &proto::Node::host);
    return found == workers_.end() ? nullptr : *found;
  }

  result<> choose_nodes() {
    auto wanted = expand_hosts(options_.text("nodelist"));
    auto excluded = expand_hosts(options_.text("exclude"));
    if (!wanted || !excluded)
      return invalid_option(wanted ? "exclude" : "nodelist");
    if (wanted->size() > 1)
      return needs_several_nodes("--nodelist names "
                                 + std::to_string(wanted->size()));
    words unknown;
    for (auto& name : *excluded)
      if (auto* node = find_node(name); !node)
        unknown.push_back(name);
      else if (std::erase(nodes_, node) > 0)
        out_.excluded_nodes.push_back(node->name());
    if (!unknown.empty())
      out_.warnings.push_back("--exclude: there is no node "
                              + in_quotes(compress_hosts(unknown)));
    if (wanted->empty())
      return ok();
    auto* node = find_node(wanted->front());
    if (!node)
      return cannot_submit("Invalid node name specified: "
                           + in_quotes(wanted->front()));
    out_.node = node->name();
    std::erase_if(nodes_, [&](auto* x) { return x != node; });
    return ok();
  }

  fit fit_of(const proto::Node& x) const {
    if (x.slots() < out_.slots)
      return fit::no;
    if (!wants_all_ram_ && out_.ram_mib == 0 && out_.gpus.count == 0)
      return fit::yes;
    // A node that is down does not report its memory and GPUs.
    if (!x.has_resources())
      return fit::unknown;
    auto has_enough = x.resources().ram_bytes() >> 20 >= out_.ram_mib
                      && x.resources().gpus() >= out_.gpus.count;
    return has_enough ? fit::yes : fit::no;
  }

  bool has_fit(const node_list& nodes, fit wanted) const {
    return std::ranges::any_of(nodes,
                               [&](auto* x) { return fit_of(*x) == wanted; });
  }

  /// Chooses the first set of labels among those whose nodes fit best, and
  /// makes the job require those labels.
  /// @returns The index of the chosen set; the number of sets if none matches.
  size_t require_any(const std::vector<words>& alternatives) {
    for (auto wanted : {fit::yes, fit::unknown, fit::no})
      for (size_t i = 0; i < alternatives.size(); ++i) {
        auto& labels = alternatives[i];
        auto nodes = nodes_;
        std::erase_if(nodes, [&](auto* x) {
          return !std::ranges::all_of(
            labels, [&](auto& y) { return has_label(*x, y); });
        });
        if (!has_fit(nodes, wanted))
          continue;
        nodes_ = std::move(nodes);
        out_.labels.insert(out_.labels.end(), labels.begin(), labels.end());
        return i;
      }
    return alternatives.size();
  }

  result<> choose_partition() {
    auto names = split_list(options_.text("partition"));
    auto has_partition
      = [](auto* x) { return !label_of(*x, "partition").empty(); };
    if (names.empty() || nodes_.empty())
      return ok();
    std::vector<words> alternatives;
    for (auto& name : names)
      alternatives.push_back({"partition=" + name});
    if (auto chosen = require_any(alternatives); chosen < names.size())
      out_.partition = names[chosen];
    else if (std::ranges::count(names, default_partition) > 0)
      return ok();
    else if (std::ranges::any_of(workers_, has_partition))
      return cannot_submit(
        "Invalid partition name specified: no suitable node has the label "
        + in_quotes(alternatives[0][0]));
    else
      out_.warnings.push_back(
        "--partition has no effect, because no node has a label such as "
        + in_quotes(alternatives[0][0]));
    return ok();
  }

  result<> choose_features() {
    if (auto& type = out_.gpus.type;
        !type.empty() && require_any({{label_for_feature(nodes_, type)}}) != 0)
      return cannot_submit("Requested node configuration is not available: no "
                           "suitable node has a label such as "
                           + in_quotes("gpu=" + type));
    auto text = options_.text("constraint");
    if (text.find_first_of("()*!") != text.npos || text.rfind('[') + 1 > 1)
      return invalid_option("constraint");
    std::vector<words> alternatives;
    for (auto& alternative : split_list(text, "|[]")) {
      auto& labels = alternatives.emplace_back();
      for (auto& feature : split_list(alternative, "&,"))
        labels.push_back(label_for_feature(nodes_, feature));
    }
    if (!alternatives.empty()
        && require_any(alternatives) == alternatives.size())
      return cannot_submit(
        "Invalid feature specification: no suitable node has labels for "
        + in_quotes(text));
    return ok();
  }

  result<> check_size() {
    std::erase_if(nodes_, [this](auto* x) { return fit_of(*x) == fit::no; });
    auto size = to_string(resources{out_.slots, out_.ram_mib, out_.gpus.count});
    auto is_exclusive
      = options_.has("exclusive") && options_.text("exclusive").empty();
    if (nodes_.empty() && (!may_grow_ || is_exclusive || wants_all_ram_))
      return cannot_submit(
        "Requested node configuration is not available: no single node has "
        + size);
    if (nodes_.empty())
      out_.warnings.push_back("the job waits until a node has " + size);
    if (options_.has("exclusive") && !is_exclusive)
      out_.warnings.emplace_back(
        "--exclusive with a value has no effect on Coppice");
    if (is_exclusive) {
      out_.slots = std::min(
        std::ranges::max(nodes_, {}, &proto::Node::slots)->slots(), 1'000u);
      std::erase_if(nodes_, [this](auto* x) { return fit_of(*x) == fit::no; });
    }
    for (auto* x : wants_all_ram_ ? nodes_ : node_list{})
      if (auto mib = x->resources().ram_bytes() >> 20; mib > 0)
        out_.ram_mib = out_.ram_mib == 0 ? mib : std::min(out_.ram_mib, mib);
    return ok();
  }

  void warn_of_unknown_size() {
    if (nodes_.empty() || has_fit(nodes_, fit::yes))
      return;
    out_.is_provisional = std::ranges::any_of(
      nodes_, [](auto* x) { return x->state() == "healthy"; });
    out_.warnings.push_back(
      std::string{"no suitable node is reporting its memory and GPUs, so "}
      + (wants_all_ram_ ? "the job reserves no memory"
                        : "the job may be too large to start"));
  }

  const parsed_options& options_;
  node_list workers_;
  /// The workers that meet the options so far.
  node_list nodes_;
  /// Whether more workers may join, so that a job that fits on no current
  /// worker is allowed to wait.
  bool may_grow_ = false;
  bool wants_all_ram_ = false;
  allocation out_;
};

} // namespace

std::string label_of(const proto::Node& x, std::string_view key) {
  for (auto& label : x.labels())
    if (label.starts_with(key) && label.find('=') == key.size())
      return label.substr(key.size() + 1);
  return {};
}

error invalid_option(const std::string& name) {
  return {ec::invalid_argument, "Invalid --" + name + " specification"};
}

result<uint32_t> parse_count_option(const parsed_options& options,
                                    const std::string& name,
                                    uint32_t fallback) {
  if (!options.has(name))
    return fallback;
  auto count = parse_number(options.text(name), 1'000'000).value_or(0);
  if (count == 0)
    return invalid_option(name);
  return static_cast<uint32_t>(count);
}

result<gpu_request> parse_gpu_options(const parsed_options& options,
                                      uint32_t tasks) {
  gpu_request out;
  for (const std::string name :
       {"gres", "gpus", "gpus-per-node", "gpus-per-task"}) {
    if (!options.has(name))
      continue;
    auto x = (name == "gres" ? parse_gres : parse_gpus)(options.text(name));
    if (!x && name == "gres")
      return error{ec::conflict, "Invalid generic resource (gres) "
                                 "specification: write gpu[:TYPE][:COUNT]"};
    if (!x)
      return invalid_option(name);
    out.count
      = std::max(out.count, x->count * (name == "gpus-per-task" ? tasks : 1));
    if (!x->type.empty())
      out.type = x->type;
  }
  return out;
}

result<uint32_t> parse_task_count(const parsed_options& options,
                                  uint32_t fallback) {
  auto range = options.text("nodes", "1");
  auto nodes = parse_number(range.substr(0, range.find('-')));
  if (!nodes || *nodes == 0)
    return invalid_option("nodes");
  if (*nodes > 1)
    return needs_several_nodes("--nodes is " + std::to_string(*nodes));
  auto per_node = parse_count_option(options, "ntasks-per-node", 0);
  auto tasks
    = per_node ? parse_count_option(
        options, "ntasks", per_node.value() > 0 ? per_node.value() : fallback)
               : per_node;
  if (tasks && per_node.value() > 0 && tasks.value() > per_node.value())
    return needs_several_nodes("--ntasks is more than --ntasks-per-node");
  return tasks;
}

result<allocation> plan_allocation(const parsed_options& options,
                                   const proto::NodesReply& cluster) {
  return allocation_planner{options, cluster}.plan();
}

} // namespace coppice::slurm
