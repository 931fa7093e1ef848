// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/health/regeneration/regeneration_planner.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace coppice {

/// Maximum number of regenerations per day that one manager gets because of
/// damaged data.
inline constexpr int max_permits_per_day = 3;

/// Decides when a manager with damaged data may discard its data and its votes.
/// Only one manager at a time may, and only after all others have verified
/// their own data.
class damage_permit {
public:
  /// Returns the regeneration that should begin, if any.
  /// @param scene The state of the cluster, with reports from healthy nodes
  ///              only.
  /// @param now_ms State time.
  std::optional<proto::RegenerationRow>
  review(const regeneration_scene& scene, const regeneration_policy& policy,
         int64_t now_ms);

  /// Returns the id of the data check that the other managers must complete; 0
  /// if none is pending.
  uint64_t check() const noexcept {
    return pending_check_id_;
  }

  /// Returns why *node* gets no permit; empty if nothing is against it.
  std::string refusal(const std::string& node) const;

private:
  uint64_t pending_check_id_ = 0;

  std::map<std::string, std::string> refusals_;
};

} // namespace coppice
