// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/status/manager_concerns.hpp"

#include "runtime/access/trust_concerns.hpp"
#include "runtime/group_name.hpp"

#include <map>
#include <set>

namespace coppice {

namespace {

/// What the leaders of all groups say about the managers.
struct manager_findings {
  void add(const std::string& group, const proto::ManagersReply& all) {
    for (auto& x : all.managers()) {
      auto votes = x.role() == proto::Manager::VOTER
                   || x.role() == proto::Manager::LEADER;
      // The second member of a manager that has lost its data has no name. The
      // first one cannot be reached, which is reported.
      auto& name = x.name();
      if (name.empty() && votes && !x.connected())
        missing.insert("a former member");
      if (name.empty())
        continue;
      if (x.removed() && votes)
        leaving.insert(name);
      if (x.removed())
        continue;
      if (!x.connected() && x.role() != proto::Manager::NONE
          && x.role() != proto::Manager::LEADER)
        missing.insert(name);
      else if (x.copies_files())
        unready[name] = "it is still copying the stored files";
      else if (!votes)
        unready.try_emplace(
          name, (x.connected() ? "it has no vote in " : "it has not joined ")
                  + group + " yet");
    }
  }

  std::set<std::string> missing;
  std::set<std::string> leaving;
  /// With the reason.
  std::map<std::string, std::string> unready;
};

std::string describe_missing(const std::set<std::string>& names,
                             const proto::ManagersReply& all) {
  auto members = std::ranges::count_if(all.managers(), [](auto& x) {
    return !x.name().empty() && !x.removed()
           && x.role() != proto::Manager::NONE;
  });
  return std::to_string(names.size()) + " of " + std::to_string(members)
         + " managers cannot be reached: "
         + some_names({names.begin(), names.end()})
         + ((members - 1) / 2 > std::ssize(names)
              ? ""
              : ". If one more fails, nothing in the cluster can be changed");
}

} // namespace

std::vector<proto::Concern> manager_concerns(const cluster_look& x) {
  manager_findings found;
  found.add(cluster_group, x.managers);
  for (auto& [group, managers] : x.group_managers)
    found.add(group, managers);
  std::vector<proto::Concern> out;
  auto warn = [&](const std::string& text) {
    auto& y = out.emplace_back();
    y.set_weight(proto::Concern::WARNING);
    y.set_text(text);
    y.set_hint("coppice managers");
    y.set_about("/v1/managers");
  };
  for (auto& [name, why] : found.unready) {
    found.missing.erase(name); // That is the member which it replaces.
    warn(("manager " + name).append(" is not ready: ").append(why));
  }
  if (!found.missing.empty())
    warn(describe_missing(found.missing, x.managers));
  for (auto& name : found.leaving)
    warn("manager " + name
         + " was removed, but still votes; keep it running until the other "
           "managers are ready");
  return out;
}

} // namespace coppice
