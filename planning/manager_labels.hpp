// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/command.pb.h"
#include "runtime/health/node_entry.hpp"

#include <set>
#include <string>
#include <vector>

namespace coppice {

/// The labels that keep a task which has crashed a node away from the managers.
class manager_labels {
public:
  /// @returns Whether labels may have changed.
  bool set_managers(const std::vector<proto::ManagerRow>& rows);

  /// Applies changed rows of the node list.
  /// @returns Whether labels may have changed.
  bool update(const std::vector<node_entry>& rows);

  /// Brings the labels of a worker up to date.
  void apply(const std::string& node, std::vector<std::string>& labels) const;

private:
  bool is_any_missing() const;

  std::set<std::string> managers_;

  /// The nodes that are not healthy, or are being regenerated.
  std::set<std::string> missing_;
};

} // namespace coppice
