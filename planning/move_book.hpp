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

/// Tracks which attempts of a shard can be preempted, and which have been asked
/// to stop. All times are state times.
class move_book {
public:
  /// Returns the candidates for the next preemption plan; none if it is too
  /// early for another plan.
  /// @param classes The preemptible classes, and the size of their tasks.
  std::vector<movable> find(const table_view& view, const lease_book& leases,
                            const std::map<uint32_t, resources>& classes,
                            int64_t now_ms);

  /// Records that an attempt was asked to stop for a preemption.
  void told(const attempt_key& key, int64_t now_ms) {
    told_[key] = now_ms;
  }

private:
  /// Describes an attempt as a candidate for preemption, without its size.
  /// Returns `nullopt` if the attempt must not be preempted.
  std::optional<movable> weigh(const table_view& view, const attempt_key& key,
                               const proto::TaskRow& row,
                               const lease_book::held& lease, int64_t now_ms);

  /// When each attempt was asked to stop.
  std::map<attempt_key, int64_t> told_;

  spec_reader specs_;

  int64_t next_plan_ms_ = 0;
};

} // namespace coppice
