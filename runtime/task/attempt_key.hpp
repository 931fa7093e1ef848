// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/task_id.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>

namespace coppice {

/// Identifies one attempt of a task.
struct attempt_key {
  task_id task;
  /// Number of the attempt, from 1.
  uint32_t attempt = 0;

  auto operator<=>(const attempt_key&) const = default;
};

} // namespace coppice

template <>
struct std::hash<coppice::attempt_key> {
  size_t operator()(const coppice::attempt_key& x) const noexcept {
    return std::hash<coppice::task_id>{}(x.task)
           + size_t{x.attempt} * 0x9E3779B1;
  }
};
