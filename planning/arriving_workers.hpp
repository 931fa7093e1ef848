// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/health/node_entry.hpp"
#include "storage/tables/table_view.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// The workers with users' C++ that are healthy, but may not have registered
/// their kinds with a shard yet. While there is one, a kind that the shard does
/// not know may still be valid.
class arriving_workers {
public:
  /// How long a worker is awaited.
  static constexpr auto patience = std::chrono::seconds{10};

  /// Awaits *node* until the node list calls it healthy. For the leader's own
  /// node, this also covers the time before the list arrives.
  void await_listing(const std::string& node, std::chrono::milliseconds now);

  /// Applies changed rows of the node list.
  void update(const std::vector<node_entry>& rows,
              std::chrono::milliseconds now);

  /// Returns the name of a node that is still awaited, if there is one.
  /// @param view The tables of the shard.
  std::optional<std::string> awaited(const table_view& view,
                                     std::chrono::milliseconds now);

private:
  struct arrival {
    /// `nullopt` until the node is listed as healthy.
    std::optional<uint64_t> incarnation;
    std::chrono::milliseconds deadline;
  };

  std::map<std::string, arrival> nodes_;
};

} // namespace coppice
