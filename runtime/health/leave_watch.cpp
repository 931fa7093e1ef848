// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/leave_watch.hpp"

#include <algorithm>

namespace coppice {

leave_watch::verdict leave_watch::look(std::chrono::milliseconds age,
                                       bool is_busy) {
  constexpr std::chrono::milliseconds max_closing_time
    = std::chrono::minutes{10};
  auto [idle, lifetime, stop] = limits_;
  if (is_busy || !busy_at_)
    busy_at_ = age;
  auto stop_at = lifetime - std::min(stop, lifetime / 2);
  if (lifetime.count() > 0 && age >= stop_at)
    return verdict::old;
  if (lifetime.count() > 0
      && age >= stop_at - std::min(lifetime / 10, max_closing_time))
    return verdict::close;
  return idle.count() > 0 && age - *busy_at_ >= idle ? verdict::idle
                                                     : verdict::stay;
}

} // namespace coppice
