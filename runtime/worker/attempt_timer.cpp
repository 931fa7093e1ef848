// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/worker/attempt_timer.hpp"

#include <algorithm>

namespace coppice {

bool attempt_timer::change(const proto::TimeLimit& x) {
  if (x.change() < limit_.change())
    return false;
  auto differs = x.limit_ms() != limit_.limit_ms()
                 || x.warn_after_ms() != limit_.warn_after_ms()
                 || x.warn_signal() != limit_.warn_signal();
  auto old = std::exchange(limit_, x);
  if (!x.has_files() && old.has_files())
    limit_.mutable_files()->Swap(old.mutable_files());
  else if (!std::ranges::equal(x.files().excludes(), old.files().excludes()))
    differs = true;
  is_changed_ = is_changed_ || differs;
  return differs;
}

void attempt_timer::start(time_point at, int64_t warned_after_ms) {
  state_ = state::running;
  started_at_ = at;
  warned_after_ms_ = warned_after_ms;
}

attempt_timer::action attempt_timer::poll(time_point now) {
  if (state_ != state::running || limit_.limit_ms() <= 0)
    return action::none;
  auto ran_ms
    = std::chrono::floor<std::chrono::milliseconds>(now - started_at_).count();
  int64_t delay_ms = 0;
  if (!limit_.warn_signal().empty()) {
    auto due_ms
      = std::clamp<int64_t>(limit_.warn_after_ms(), 1, limit_.limit_ms());
    if (ran_ms < due_ms)
      return action::none;
    if (warned_after_ms_ < due_ms) {
      warned_after_ms_ = ran_ms;
      return action::warn;
    }
    delay_ms = warned_after_ms_ - due_ms;
  }
  return ran_ms - delay_ms >= limit_.limit_ms() ? action::stop : action::none;
}

attempt_timer::time_point attempt_timer::deadline(time_point now) const {
  constexpr std::chrono::milliseconds max_limit = std::chrono::years{100};
  const std::chrono::milliseconds limit{limit_.limit_ms()};
  if (limit.count() <= 0 || limit > max_limit)
    return time_point::max();
  return (state_ == state::waiting ? now : started_at_) + limit;
}

} // namespace coppice
