// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "planning/manager_labels.hpp"

#include "runtime/spec/label_rules.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

bool manager_labels::set_managers(const std::vector<proto::ManagerRow>& rows) {
  auto before = std::exchange(managers_, {});
  for (auto& x : rows)
    if (!x.removed())
      managers_.insert(x.name());
  return managers_ != before;
}

bool manager_labels::update(const std::vector<node_entry>& rows) {
  auto before = is_any_missing();
  for (auto& x : rows)
    if ((x.state == node_state::healthy && !x.regeneration)
        || (x.state == node_state::forgotten
            && !managers_.contains(x.start.node)))
      missing_.erase(x.start.node);
    else
      missing_.insert(x.start.node);
  return is_any_missing() != before;
}

void manager_labels::apply(const std::string& node,
                           std::vector<std::string>& labels) const {
  std::erase(labels, manager_label);
  std::erase(labels, needed_manager_label);
  if (managers_.contains(node)) {
    labels.emplace_back(manager_label);
    if (is_any_missing())
      labels.emplace_back(needed_manager_label);
  }
  std::ranges::sort(labels); // Otherwise the dispatcher does, for each pull.
}

bool manager_labels::is_any_missing() const {
  return std::ranges::any_of(managers_,
                             [this](auto& x) { return missing_.contains(x); });
}

} // namespace coppice
