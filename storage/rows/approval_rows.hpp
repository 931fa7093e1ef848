// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// What the row of a job says about its approval.

#pragma once

#include "proto/command.pb.h"
#include "runtime/share/owner.hpp"

#include <cstdint>
#include <ranges>
#include <string>

namespace coppice {

inline constexpr size_t max_decision_reason_bytes = 1'024;

inline bool awaits_approval(const proto::TaskRow& x) {
  return x.state() == proto::WAITING && x.reason() == proto::NEEDS_APPROVAL;
}

inline bool is_approval_overdue(const proto::TaskRow& x, int64_t state_ms) {
  return awaits_approval(x) && x.approval().due_ms() > 0
         && x.approval().due_ms() <= state_ms;
}

/// Returns the last approval or rejection; empty if there was none.
inline proto::TaskAction last_decision_on(const proto::TaskRow& x) {
  for (auto& y : std::views::reverse(x.actions()))
    if (y.kind() == proto::TaskAction::APPROVED
        || y.kind() == proto::TaskAction::REJECTED)
      return y;
  return {};
}

/// Renders a decision: "ann rejected it: too few reads".
inline std::string describe_decision(const proto::TaskAction& x) {
  return std::string{x.by().empty() ? "somebody" : bare_owner(x.by())}
         + (x.kind() == proto::TaskAction::APPROVED ? " approved it"
                                                    : " rejected it")
         + (x.what().empty() ? "" : ": " + x.what());
}

} // namespace coppice
