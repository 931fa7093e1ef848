// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "config/slurm/allocation.hpp"

#include "runtime/spec/gang_spec.hpp"
#include "runtime/spec/task_resources.hpp"
#include "runtime/text/spelling.hpp"
#include "runtime/text/strings.hpp"

#include <algorithm>
#include <functional>

namespace coppice::slurm {

namespace {

using node_list = std::vector<const proto::Node*>;

error cannot_submit(const std::string& why) {
  return {ec::conflict, "Batch job submission failed: " + why};
}

error not_available(const std::string& why) {
  return cannot_submit("Requested node configuration is not available: " + why);
}

uint32_t divide_up(uint32_t x, uint32_t y) {
  return (x + y - 1) / y;
}

bool has_label(const proto::Node& x, const std::string& label) {
  return std::ranges::count(x.labels(), label) > 0;
}

/// Returns the node label that stands for the Slurm feature *name*: NAME=yes,
/// or any label with NAME as its value. Empty if there is none.
std::string label_for_feature(const node_list& nodes, const std::string& name) {
  auto wanted = to_lower(name);
  for (auto* node : nodes)
    for (auto& label : node->labels())
      if (auto text = to_lower(label); text == wanted || text == wanted + "=yes"
                                       || text.ends_with('=' + wanted))
        return label;
  return {};
}

/// Applies the options of a job one after the other, narrowing down the nodes
/// that can run it.
class allocation_planner {
public:
  allocation_planner(const parsed_options& options,
                     const proto::NodesReply& cluster,
                     const task_request& asked, uint32_t nodes)
    : options_(options),
      asked_(asked) {
    out_.nodes = nodes;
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
      COPPICE_TRY((this->*step)());
    warn_of_unknown_size();
    return std::move(out_);
  }

private:
  /// Whether a node is large enough for the job.
  enum class fit { yes, unknown, no };

  result<> count_tasks() {
    auto tasks = asked_.tasks > 0
                   ? asked_.tasks
                   : std::max(asked_.tasks_per_node, 1u) * out_.nodes;
    out_.gpus = COPPICE_TRY(parse_gpu_options(
      options_, tasks_in_block(tasks, out_.nodes), out_.nodes));
    std::map<std::string, uint32_t> n{{"ntasks-per-gpu", 0},
                                      {"cpus-per-task", 1},
                                      {"cpus-per-gpu", 0},
                                      {"mincpus", 1}};
    for (auto& [name, value] : n)
      value = COPPICE_TRY(parse_count_option(options_, name, value));
    out_.tasks
      = std::max(tasks, n["ntasks-per-gpu"] * out_.gpus.count * out_.nodes);
    auto tasks_with_cpus
      = options_.has("overcommit") ? 1 : tasks_in_block(out_.tasks, out_.nodes);
    auto slots = std::max<uint64_t>(
      {uint64_t{tasks_with_cpus} * n["cpus-per-task"],
       uint64_t{out_.gpus.count} * n["cpus-per-gpu"], n["mincpus"]});
    if (slots > 1'000)
      return not_available("a job can have at most 1000 CPUs on a node");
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
    if (!wanted->empty() && wanted->size() != out_.nodes)
      return not_available("--nodelist must name all "
                           + std::to_string(out_.nodes) + " nodes of the job");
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
    return keep_only(*wanted);
  }

  result<> keep_only(const words& names) {
    node_list kept;
    for (auto& name : names)
      if (!kept.emplace_back(find_node(name)))
        return cannot_submit("Invalid node name specified: " + in_quotes(name));
    auto is_other = [&](auto* x) { return std::ranges::count(kept, x) == 0; };
    if (kept.size() == 1)
      out_.node = kept[0]->name();
    for (auto* x : nodes_)
      if (kept.size() > 1 && is_other(x))
        out_.excluded_nodes.push_back(x->name());
    if (kept.size() > 1 && may_grow_)
      out_.warnings.emplace_back(
        "--nodelist does not keep the job off workers that join later");
    std::erase_if(nodes_, is_other);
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

  /// Returns whether enough of *nodes* fit at least as well as *wanted*.
  bool has_fit(const node_list& nodes, fit wanted) const {
    return std::ranges::count_if(nodes,
                                 [&](auto* x) { return fit_of(*x) <= wanted; })
           >= (wanted == fit::no ? 1 : out_.nodes);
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
    if (!names.empty())
      out_.partition = names[0];
    if (names.empty() || nodes_.empty())
      return ok();
    std::vector<words> alternatives;
    for (auto& name : names)
      alternatives.push_back({"partition=" + name});
    if (auto chosen = require_any(alternatives); chosen < names.size())
      out_.partition = names[chosen];
    else if (std::ranges::count(names, default_partition) > 0)
      out_.partition = default_partition;
    else if (std::ranges::any_of(workers_, has_partition))
      return cannot_submit(
        "Invalid partition name specified: no suitable node has the label "
        + in_quotes(alternatives[0][0]));
    else
      out_.notes.push_back(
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
    auto count = std::to_string(out_.nodes);
    auto has_too_few = nodes_.size() < out_.nodes;
    if (has_too_few && (!may_grow_ || is_exclusive || wants_all_ram_)) {
      if (out_.nodes != 1)
        return not_available("fewer than " + count + " nodes have " + size);
      auto why = not_available("no single node has " + size);
      why.cause = error_cause::larger_than_nodes;
      return why;
    }
    if (has_too_few)
      out_.warnings.push_back(
        "the job waits until "
        + (out_.nodes == 1 ? "a node has " : count + " nodes have ") + size);
    if (options_.has("exclusive") && !is_exclusive)
      out_.warnings.emplace_back(
        "--exclusive with a value has no effect on Coppice");
    if (is_exclusive) {
      std::ranges::sort(nodes_, std::greater{}, &proto::Node::slots);
      out_.slots = std::min(nodes_[out_.nodes - 1]->slots(), 1'000u);
      std::erase_if(nodes_, [this](auto* x) { return fit_of(*x) == fit::no; });
    }
    for (auto* x : wants_all_ram_ ? nodes_ : node_list{})
      if (auto mib = x->resources().ram_bytes() >> 20; mib > 0)
        out_.ram_mib = out_.ram_mib == 0 ? mib : std::min(out_.ram_mib, mib);
    return ok();
  }

  void warn_of_unknown_size() {
    if (nodes_.size() < out_.nodes || has_fit(nodes_, fit::yes))
      return;
    out_.is_provisional = std::ranges::any_of(
      nodes_, [](auto* x) { return x->state() == "healthy"; });
    out_.warnings.push_back(
      std::string{"no suitable node is reporting its memory and GPUs, so "}
      + (wants_all_ram_ ? "the job reserves no memory"
                        : "the job may be too large to start"));
  }

  const parsed_options& options_;
  task_request asked_;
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
                                      uint32_t tasks, uint32_t nodes) {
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
    out.count = std::max(out.count,
                         name == "gpus"
                           ? divide_up(x->count, nodes)
                           : x->count * (name == "gpus-per-task" ? tasks : 1));
    if (!x->type.empty())
      out.type = x->type;
  }
  return out;
}

result<task_request> parse_task_request(const parsed_options& options) {
  task_request out;
  if (auto range = options.text("nodes"); options.has("nodes")) {
    auto dash = range.find('-');
    auto min = parse_number(range.substr(0, dash)).value_or(0);
    if (min == 0)
      return invalid_option("nodes");
    out.min_nodes = static_cast<uint32_t>(min);
    out.max_nodes = static_cast<uint32_t>(
      std::max(parse_number(range.substr(dash + 1)).value_or(0), min));
  }
  auto per_node
    = COPPICE_TRY(parse_count_option(options, "ntasks-per-node", 0));
  out.tasks = COPPICE_TRY(parse_count_option(options, "ntasks", 0));
  out.tasks_per_node = per_node;
  if (out.tasks == 0)
    return out;
  // Slurm uses no more nodes than there are tasks.
  out.min_nodes = std::min(out.min_nodes, out.tasks);
  if (out.tasks_per_node > 0)
    out.min_nodes
      = std::max(out.min_nodes, divide_up(out.tasks, out.tasks_per_node));
  if (out.max_nodes > 0 && out.min_nodes > out.max_nodes)
    return error{ec::conflict,
                 "--ntasks is more than --nodes times --ntasks-per-node"};
  return out;
}

uint32_t tasks_in_block(uint32_t tasks, uint32_t nodes, uint32_t index) {
  return tasks / nodes + (index < tasks % nodes ? 1 : 0);
}

std::string describe_blocks(uint32_t tasks, uint32_t nodes) {
  words out;
  for (auto [size, count] : {std::pair{tasks / nodes + 1, tasks % nodes},
                             {tasks / nodes, nodes - tasks % nodes}})
    if (count > 0)
      out.push_back(std::to_string(size)
                    + (count > 1 ? "(x" + std::to_string(count) + ')' : ""));
  return join_list(out);
}

result<allocation> plan_allocation(const parsed_options& options,
                                   const proto::NodesReply& cluster) {
  auto asked = COPPICE_TRY(parse_task_request(options));
  auto listed = expand_hosts(options.text("nodelist")).value_or(words{}).size();
  auto nodes = std::max({asked.min_nodes, static_cast<uint32_t>(listed), 1u});
  if (nodes > max_gang_nodes)
    return not_available("a job can have at most 1000 nodes");
  if ((asked.max_nodes > 0 && nodes > asked.max_nodes)
      || (asked.tasks > 0 && nodes > asked.tasks))
    return not_available(
      "--nodelist names more nodes than --nodes or --ntasks allows");
  auto out = allocation_planner{options, cluster, asked, nodes}.plan();
  // Tasks and GPUs that are too many for these nodes may fit on more.
  auto parts
    = asked.tasks > 0
        ? asked.tasks
        : parse_gpus(options.text("gpus")).value_or(gpu_request{}).count;
  auto limit = std::min({parts, static_cast<uint32_t>(cluster.nodes_size()),
                         asked.max_nodes > 0 ? asked.max_nodes : max_gang_nodes,
                         max_gang_nodes});
  while (!out && ++nodes <= limit)
    if (auto wider = allocation_planner{options, cluster, asked, nodes}.plan())
      out = std::move(wider);
  if (!out && limit > 1 && out.error().cause == error_cause::larger_than_nodes)
    out.error().message += ", and more nodes do not suffice either";
  if (auto min = parse_number(options.text("nodes"));
      out && min > out.value().nodes)
    out.value().warnings.push_back("can't run " + std::to_string(asked.tasks)
                                   + " processes on " + std::to_string(*min)
                                   + " nodes, setting nnodes to "
                                   + std::to_string(out.value().nodes));
  return out;
}

} // namespace coppice::slurm
