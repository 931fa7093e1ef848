// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/spec/capabilities.hpp"

#include "runtime/spec/environment.hpp"
#include "runtime/spec/label_rules.hpp"
#include "runtime/spec/option_tables.hpp"
#include "runtime/spec/secret_names.hpp"

#include <algorithm>
#include <iterator>

namespace coppice {

std::vector<std::string> capabilities_needed_by(const proto::TaskSpec& x) {
  std::vector<std::string> out;
  auto all = worker_capabilities();
  // The newest capability implies all older ones.
  auto newest
    = std::ranges::find_if(all, [&](auto& y) { return y.is_needed_by(x); });
  if (newest != all.end())
    out.emplace_back(newest->label);
  // The scheduler recognises preemptible classes by this label.
  if (x.exec().preemptible() && newest->label != preempts_label)
    out.emplace_back(preempts_label);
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
  for (auto& capability : worker_capabilities())
    if (label == capability.label)
      return std::string{capability.if_missing};
  if (label == no_needed_manager_rule)
    return "only managers can run it, and one of the managers is not up";
  if (label == no_manager_rule)
    return "only managers can run it";
  if (label == runs_members_label)
    return "no connected worker can run a member's work; that needs a node of "
           "version 0.10 or later that runs as root, with worker.user";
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
