// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include "runtime/task/task_id.hpp"

#include <compare>
#include <cstdint>

namespace coppice {

/// Position of a task in the order in which all tasks were submitted.
struct submission {
  /// Unix time in milliseconds.
  int64_t date_ms = 0;
  task_id id;

  auto operator<=>(const submission&) const = default;
};

} // namespace coppice
