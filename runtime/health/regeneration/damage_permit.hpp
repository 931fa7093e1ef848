// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/health/regeneration/regeneration_planner.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace coppice {

/// Most regenerations for damage that one manager gets in a day.
inline constexpr int max_permits_per_day = 3;

/// Decides when a manager with damage may give up its data and its votes. That
/// is one at a time, and only after all others have checked all of their own.
class damage_permit {
public:
  /// Returns the regeneration that should begin, if any.
  /// @param scene With the reports of healthy nodes only.
  /// @param now_ms State time.
  std::optional<proto::RegenerationRow>
  review(const regeneration_scene& scene, const regeneration_policy& policy,
         int64_t now_ms);

  /// Refuses all permits, because some managers may not know them yet.
  void refuse_all(const regeneration_scene& scene);

  /// Returns the number of the check that the managers owe; 0 if none.
  uint64_t check() const noexcept {
    return check_;
  }

  /// Returns why *node* gets no permit; empty if nothing is against it.
  std::string refusal(const std::string& node) const;

private:
  uint64_t check_ = 0;

  std::map<std::string, std::string> refusals_;
};

} // namespace coppice
