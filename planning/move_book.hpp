// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/lease/lease_book.hpp"
#include "runtime/share/move_plan.hpp"
#include "storage/rows/spec_reader.hpp"
#include "storage/tables/table_view.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace coppice {

/// Knows which attempts of a shard could move aside, and which were told to.
/// All times are state times.
class move_book {
public:
  /// Returns the attempts for the next plan; none while it is too early for
  /// one.
  /// @param classes The preemptible ones, and what their tasks take.
  std::vector<movable> find(const table_view& view, const lease_book& leases,
                            const std::map<uint32_t, resources>& classes,
                            int64_t now_ms);

  void told(const attempt_key& key, int64_t now_ms) {
    told_[key] = now_ms;
  }

private:
  /// Describes a preemptible attempt, without its size, unless it must stay.
  std::optional<movable> weigh(const table_view& view, const attempt_key& key,
                               const proto::TaskRow& row,
                               const lease_book::held& lease, int64_t now_ms);

  std::map<attempt_key, int64_t> told_;

  spec_reader specs_;

  int64_t next_plan_ms_ = 0;
};

} // namespace coppice
