// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

namespace coppice {

struct leave_limits {
  /// Time without work after which a worker stops; 0: never.
  std::chrono::milliseconds idle{0};
  /// Age by which it must have stopped; 0: any.
  std::chrono::milliseconds lifetime{0};
  /// How long a stop may take.
  std::chrono::milliseconds stop{0};
};

/// Decides when a worker leaves by itself. Times are ages of its keeper.
class leave_watch {
public:
  enum class verdict : uint8_t {
    stay,
    /// It takes no more tasks.
    close,
    /// It stops, unless it has something that nobody else has.
    idle,
    /// It stops.
    old,
  };

  explicit leave_watch(const leave_limits& limits) : limits_(limits) {}

  /// @param is_busy Whether anything runs, or has run since the last look.
  verdict look(std::chrono::milliseconds age, bool is_busy);

private:
  leave_limits limits_;
  /// When it was last busy, or first looked at.
  std::optional<std::chrono::milliseconds> busy_at_;
};

} // namespace coppice
