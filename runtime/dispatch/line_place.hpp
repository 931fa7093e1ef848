// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/dispatch/queue_reader.hpp"

#include <cstdint>
#include <optional>

namespace coppice::dispatching {

/// Orders the tasks of a product across its queues: by priority, then by whose
/// turn it is, then by age.
struct line_place {
  /// The negated priority.
  int urgency = 0;
  /// See `product_state::turns`.
  uint64_t turn = 0;
  queue_position at;

  auto operator<=>(const line_place&) const = default;
};

/// A place between the tasks of a product; `nullopt` is before all of them.
using line_cursor = std::optional<line_place>;

} // namespace coppice::dispatching
