// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/capabilities.hpp"

#include "runtime/spec/environment.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/spec/secret_names.hpp"
#include "runtime/spec/split_spec.hpp"
#include "runtime/spec/task_files.hpp"
#include "runtime/spec/task_resources.hpp"

#include <algorithm>
#include <iterator>

namespace coppice {

namespace {

/// Returns whether *x* uses a feature that scheduling clients do not have.
bool needs_worker_node(const proto::TaskSpec& x) {
  auto& exec = x.exec();
  return !exec.script().empty() || asks_for_resources(x)
         || (x.has_exec() && uses_files(x)) || !exec.stop_signal().empty()
         || x.timeouts().has_stop() || x.timeouts().has_attempt()
         || !exec.continue_on().empty() || !exec.private_env().empty()
         || exec.nodes() > 0 || exec.terminal()
         || (!x.split().stored_items().empty() && !item_fields_in(x).empty());
}

} // namespace

std::vector<std::string> capabilities_needed_by(const proto::TaskSpec& x) {
  std::vector<std::string> out;
  if (x.exec().preemptible())
    out.emplace_back(preempts_label);
  else if (needs_worker_node(x))
    out.emplace_back(needs_node_label);
  if (x.exec().has_runs_in())
    std::ranges::move(labels_for(x.exec().runs_in()), std::back_inserter(out));
  std::ranges::move(labels_for(x.run_as(), x.product(), x.exec().secrets()),
                    std::back_inserter(out));
  return out;
}

std::vector<std::string> labels_for(const proto::RunAs& who,
                                    const std::string& product,
                                    const secret_list& secrets) {
  std::vector<std::string> out;
  if (who.member() != 0)
    out.emplace_back(runs_members_label);
  auto folder = who.member() != 0 ? product + '/' : "";
  for (auto& name : secrets)
    out.push_back(std::string{secret_label_prefix} + folder + name);
  return out;
}

std::optional<std::string> describe_missing_capability(std::string_view label) {
  if (std::ranges::contains(builtin_labels, label))
    return "only scheduling clients ask for its kind, and its options need a "
           "worker node";
  if (label == no_needed_manager_rule)
    return "only managers can run it, and one of the managers is not up";
  if (label == no_manager_rule)
    return "only managers can run it";
  if (label == runs_members_label)
    return "no connected worker can run a member's work; that needs a node "
           "that runs as root, with worker.user";
  if (label.find(',') != std::string_view::npos)
    return std::nullopt;
  if (label.starts_with(tool_label_prefix))
    return describe_missing_tool(label);
  if (label.starts_with(secret_label_prefix))
    return "no connected worker has the secret "
           + std::string{label.substr(secret_label_prefix.size())}
           + "; put that file into worker.secrets, and regenerate the node";
  return std::nullopt;
}

} // namespace coppice
