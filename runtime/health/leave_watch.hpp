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
  /// Uptime by which the worker must have stopped; 0: unlimited.
  std::chrono::milliseconds lifetime{0};
  /// How long a stop may take.
  std::chrono::milliseconds stop{0};
};

/// Decides when a worker shuts itself down, because it is idle or has reached
/// its lifetime. All times are measured from the start of its keeper process.
class leave_watch {
public:
  /// What the worker should do.
  enum class verdict : uint8_t {
    stay,
    /// The worker is near the end of its lifetime, and accepts no more tasks.
    close,
    /// The worker is idle. It stops, unless it has work or results that exist
    /// nowhere else.
    idle,
    /// The worker has reached its lifetime, and stops.
    old,
  };

  explicit leave_watch(const leave_limits& limits) : limits_(limits) {}

  /// Returns what the worker should do at the uptime *age*.
  /// @param is_busy Whether anything runs, or has run since the last call.
  verdict look(std::chrono::milliseconds age, bool is_busy);

private:
  leave_limits limits_;
  /// When the worker was last busy, or else the time of the first call.
  std::optional<std::chrono::milliseconds> busy_at_;
};

} // namespace coppice
