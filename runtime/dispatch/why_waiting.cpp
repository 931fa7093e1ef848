// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/dispatcher.hpp"
#include "runtime/spec/capabilities.hpp"
#include "runtime/spec/kind_table.hpp"

#include <algorithm>
#include <string>

namespace coppice {

namespace {

std::string workers_text(size_t n, const char* adjective) {
  return std::to_string(n) + " " + adjective
         + (n == 1 ? " worker" : " workers");
}

/// Returns the first rule that none of *labels* meets, or else all rules.
std::string
failing_rule(const std::vector<label_rule>& rules,
             const std::vector<const std::vector<std::string>*>& labels) {
  std::string all;
  for (auto& rule : rules) {
    auto met = [&](auto* xs) { return labels_match({&rule, 1}, *xs); };
    if (std::none_of(labels.begin(), labels.end(), met))
      return to_string(rule);
    all += (all.empty() ? "" : ", ") + to_string(rule);
  }
  return all;
}

std::string describe_too_large(const why_waiting& x) {
  if (x.lacking == resource::slots)
    return "it takes " + std::to_string(x.size.slots)
           + " slots, and no connected worker that could run it has more than "
           + std::to_string(x.most);
  auto out = "it needs " + to_string(x.size) + "; no node is large enough: ";
  if (!x.lacking)
    return out + "no single node has all of these resources";
  auto option = x.lacking == resource::ram ? "worker.ram" : "worker.gpus";
  if (x.most == 0)
    return out + "no worker that accepts such tasks has " + option;
  return out + "the largest has " + describe_amount(*x.lacking, x.most)
         + ", on " + x.largest_on + " (" + option + ")";
}

std::string describe_no_capacity(const why_waiting& x) {
  auto out = "it needs " + to_string(x.size) + "; ";
  if (x.is_behind && !x.reserved_on.empty())
    return out + x.reserved_on
           + " is reserving resources for it, after a task that has waited "
             "longer";
  if (x.is_behind)
    out += "the free resources are reserved for a task that has waited longer";
  else if (!x.lacking)
    out += "no worker has all of that free at once";
  else if (x.lacking == resource::gpus
           && x.most < (x.size.whole_gpus() > 0 ? whole_gpu : 1))
    out += "no GPU is free";
  else
    out += "the most that is free is " + describe_amount(*x.lacking, x.most)
           + ", on " + x.largest_on;
  return x.reserved_on.empty()
           ? out
           : out + "; " + x.reserved_on + " is reserving resources for it";
}

std::string describe_gang(const why_waiting& x) {
  auto out = "it needs " + std::to_string(x.nodes) + " nodes with "
             + to_string(x.size) + " each; ";
  auto count = std::to_string(x.available_nodes);
  auto is_one = x.available_nodes == 1;
  if (x.why == why_waiting::cause::too_few_free)
    return out + count + (is_one ? " has" : " have") + " that free"
           + (x.is_behind
                ? ", but a task that has waited longer has reserved some"
                : "");
  return out + "only " + count + (is_one ? " is" : " are")
         + " suitable and connected"
         + (x.has_two_networks
              ? ", because workers with a loopback address cannot join others; "
                "set their node.advertise"
              : "");
}

/// Pairs of a node's name and its total or free resources.
using node_amounts = std::vector<std::pair<const std::string*, resources>>;

/// Sets `out.lacking` to the scarcest resource of which no worker in *xs* has
/// enough, if there is one.
void find_scarce_resource(const node_amounts& xs, why_waiting& out) {
  for (auto what : all_resources) {
    auto largest
      = std::ranges::max(xs, {}, [&](auto& x) { return x.second[what]; });
    if (largest.second[what] >= out.size[what])
      continue;
    out.lacking = what;
    out.most = largest.second[what];
    out.largest_on = *largest.first;
  }
}

} // namespace

std::string to_string(const why_waiting& x) {
  if (x.kind == kind_of_private_queues().name()
      && x.why != why_waiting::cause::free_slots)
    return "it is in a private queue, and waits for one of its owner's "
           "processes, such as those of a Python Executor";
  auto kind = "the kind '" + x.kind + "'";
  switch (x.why) {
    case why_waiting::cause::unknown_class:
      return "it has not been considered for a worker yet";
    case why_waiting::cause::no_worker:
      return "no connected worker takes tasks";
    case why_waiting::cause::no_such_kind:
      return x.workers == 1
               ? "the only connected worker does not run " + kind
               : "none of the " + workers_text(x.workers, "connected")
                   + " runs " + kind;
    case why_waiting::cause::no_such_labels:
      if (auto text = describe_missing_capability(x.rule))
        return *text;
      if (x.rule.starts_with(node_label_prefix)
          && x.rule.find(',') == std::string::npos)
        return "it must run on node " + x.rule.substr(node_label_prefix.size())
               + ", which is not connected, takes no tasks, or does not run "
               + kind;
      if (x.rule.find(other_node_prefix) != std::string::npos)
        return "it avoids or excludes each connected worker that could run it";
      return "no connected worker that runs " + kind
             + " has the labels it asks for: " + x.rule;
    case why_waiting::cause::too_heavy:
      return describe_too_large(x);
    case why_waiting::cause::too_few_nodes:
    case why_waiting::cause::too_few_free:
      return describe_gang(x);
    case why_waiting::cause::not_together:
      return describe_no_capacity(x);
    case why_waiting::cause::all_busy:
      return x.matching_workers == 1
               ? "the only worker that can run it is busy"
               : "all " + workers_text(x.matching_workers, "matching")
                   + " are busy";
    case why_waiting::cause::free_slots:
      return workers_text(x.matching_workers, "matching") + " with "
             + std::to_string(x.free_slots)
             + (x.free_slots == 1 ? " free slot" : " free slots")
             + ": it starts after the tasks ahead of it";
  }
  return "unknown";
}

why_waiting dispatcher::explain(uint32_t task_class) const {
  why_waiting result;
  auto i = classes_.find(task_class);
  if (i == classes_.end())
    return result;
  auto& x = *i->second.shape;
  result.kind = x.kind;
  result.size = x.size;
  std::vector<const std::vector<std::string>*> labels;
  for (auto& [key, what] : profiles_) {
    result.workers += what.workers;
    if (std::binary_search(what.kinds.begin(), what.kinds.end(), x.kind))
      labels.push_back(&what.labels);
  }
  for (auto* what : x.matching)
    result.matching_workers += what->workers;
  using cause = why_waiting::cause;
  if (result.workers == 0) {
    result.why = cause::no_worker;
  } else if (labels.empty()) {
    result.why = cause::no_such_kind;
  } else if (result.matching_workers == 0) {
    result.why = cause::no_such_labels;
    result.rule
      = x.bad_rule.empty() ? failing_rule(x.rules, labels) : x.bad_rule;
  } else {
    explain_capacity(x, result);
    if (x.nodes > 1 && !result.is_stuck())
      explain_gang(x, result);
  }
  return result;
}

void dispatcher::explain_capacity(const task_shape& x, why_waiting& out) const {
  node_amounts totals;
  node_amounts idle;
  for (auto& [key, w] : workers_) {
    if (!x.matching.contains(w.what))
      continue;
    totals.emplace_back(&key.node, w.offered.total);
    if (!x.size.is_plain() && !w.offered.total.covers(x.size))
      continue;
    auto left = w.offered.less(w.reserved);
    idle.emplace_back(&key.node, left.idle);
    out.free_slots += left.free;
    out.is_behind |= left.fits(x.size);
  }
  using cause = why_waiting::cause;
  if (idle.empty()) {
    out.why = cause::too_heavy;
    find_scarce_resource(totals, out);
  } else if (best_worker(x, false)) {
    out.why = cause::free_slots;
  } else {
    find_scarce_resource(idle, out);
    auto lacks_slots = out.lacking.value_or(resource::slots) == resource::slots;
    out.why = out.free_slots == 0 && lacks_slots ? cause::all_busy
                                                 : cause::not_together;
  }
}

} // namespace coppice
