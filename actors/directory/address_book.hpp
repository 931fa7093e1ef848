// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "proto/api.pb.h"
#include "storage/tables/table_view.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace coppice {

/// A manager's copy of the addresses that clients save. Pure; owned by the
/// DIRECTORY.
class address_book {
public:
  using time_point = std::chrono::steady_clock::time_point;

  /// Maximum number of gateways that a client gets; healthy ones are preferred.
  static constexpr size_t max_gateways = 16;

  /// Returns whether to call `read`. Its cost grows with the number of nodes,
  /// and so does the interval.
  bool is_due(time_point now) const {
    return now >= due_;
  }

  /// Reads the tables of the cluster group.
  /// @param index The last log entry that they reflect.
  void read(const table_view& view, uint64_t index, time_point now);

  /// Returns the addresses for a client, unless it has them. Returns none if
  /// they do not include *manager*, whose tables are then out of date.
  std::optional<proto::ClusterAddresses>
  update_for(const proto::KnownAddresses& known,
             const std::string& manager) const;

private:
  struct entry {
    std::string node;
    std::string host;
    std::string address;
  };

  /// Everything but the addresses.
  proto::ClusterAddresses head_;
  std::vector<entry> managers_;
  std::vector<entry> gateways_;
  time_point due_;
};

} // namespace coppice
