// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#pragma once

#include <chrono>
#include <optional>

namespace coppice {

/// Reports the state of this service to the service manager, like sd_notify(3):
/// `READY=1`, `STOPPING=1`. Does nothing without a service manager, i.e. if the
/// environment variable `NOTIFY_SOCKET` is not set.
void notify_service_manager(const char* state);

/// Sends keep-alives to the watchdog of the service manager, at the interval
/// that it asks for.
class signs_of_life {
public:
  using time_point = std::chrono::steady_clock::time_point;

  signs_of_life();

  /// Sends a keep-alive if one is due.
  /// @returns When the next one is due, but no later than `deadline`.
  time_point give(time_point deadline);

private:
  /// `nullopt` if there is no watchdog.
  std::optional<std::chrono::microseconds> interval_;
  time_point next_{};
};

} // namespace coppice
