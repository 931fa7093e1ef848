// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "storage/consensus/lost_data.hpp"

#include "storage/consensus/membership.hpp"

#include <algorithm>
#include <optional>

namespace coppice {

namespace {

/// The connected managers, compared with the voters in one manager's log.
struct manager_census {
  size_t voters = 0;
  /// Names of the managers that vote.
  std::vector<std::string> survivors;
  /// Names of the managers that were voters, but have a new data folder.
  std::vector<std::string> emptied;
};

manager_census
classify_managers(const proto::ManagerHello& witness,
                  const std::vector<proto::ManagerHello>& managers) {
  manager_census out;
  auto& voters = witness.voters();
  out.voters = static_cast<size_t>(voters.size());
  for (auto& x : managers)
    if (std::ranges::count(voters, x.member()) != 0)
      out.survivors.push_back(x.node());
    else if (std::ranges::count(voters, tag_of(x.member()), tag_of) != 0)
      out.emptied.push_back(x.node());
  return out;
}

std::string list_managers(const std::vector<std::string>& names,
                          const char* before_last) {
  std::string out;
  for (size_t i = 0; i < names.size(); ++i)
    out += (i == 0                  ? ""
            : i + 1 == names.size() ? before_last
                                    : ", ")
           + names[i];
  return out;
}

std::string describe_loss(const manager_census& x) {
  auto is_one = x.emptied.size() == 1;
  return std::to_string(x.emptied.size()) + " of " + std::to_string(x.voters)
         + (is_one ? " managers has lost its" : " managers have lost their")
         + " data: " + list_managers(x.emptied, " and ") + " came back with "
         + (is_one ? "an empty data folder" : "empty data folders")
         + ", which leaves no majority. Put the data back if it still exists; "
           "otherwise 'coppice restore' creates a new cluster from "
         + (x.survivors.empty()
              ? "a backup"
              : "the data of node " + list_managers(x.survivors, " or "));
}

} // namespace

bool has_no_state(const proto::ManagerHello& x) {
  return x.blank() || (!x.groups().empty() && !x.has_lineage());
}

std::string explain_lost_data(std::vector<proto::ManagerHello> managers) {
  // A manager that is catching up sees the voters of any earlier time.
  if (managers.size() == 1)
    return {};
  std::ranges::sort(managers, {}, &proto::ManagerHello::node);
  std::optional<manager_census> found;
  // All logs must agree, since an outdated log lists voters that were replaced.
  for (auto& witness : managers) {
    if (witness.voters().empty() && has_no_state(witness))
      continue;
    found = classify_managers(witness, managers);
    if (found->emptied.empty() || 2 * found->emptied.size() < found->voters)
      return {};
  }
  return found ? describe_loss(*found) : std::string{};
}

} // namespace coppice
