// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/supervise/restart_backoff.hpp"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstring>
#include <utility>

namespace coppice {

namespace {

using action = restart_decision::action_type;

constexpr uint32_t max_quick_crashes = 3;

restart_decision stop(int exit_code, std::string reason) {
  return {action::stop, {}, exit_code, std::move(reason)};
}

restart_decision start(restart_limits::duration delay, std::string reason) {
  return {action::start, delay, 0, std::move(reason)};
}

} // namespace

std::string to_string(const process_exit& x) {
  auto number = std::to_string(x.status);
  if (!x.by_signal)
    return "exit code " + number;
  return "signal " + number + " (" + strsignal(x.status) + ")";
}

bool is_fault(std::string_view reason) {
  return std::ranges::any_of(
    std::array{SIGABRT, SIGBUS, SIGFPE, SIGSEGV}, [&](int number) {
      return reason.starts_with(to_string(process_exit{number, true}));
    });
}

restart_decision restart_backoff::decide(process_exit x,
                                         restart_limits::duration uptime,
                                         clock::time_point now) {
  if (x.by_signal)
    return crash(to_string(x), uptime, now);
  switch (x.status) {
    case node_exit::stop:
      return stop(0, "stopped");
    case node_exit::usage:
      if (has_served_)
        return crash(to_string(x), uptime, now);
      return stop(node_exit::usage,
                  "cannot run with its configuration or its data");
    case node_exit::regenerate: {
      quick_crashes_ = 0;
      auto begins = std::max(now, next_regeneration_);
      next_regeneration_
        = begins + std::min(limits_.min_uptime, limits_.backoff_max);
      return start(std::chrono::ceil<restart_limits::duration>(begins - now),
                   "planned regeneration");
    }
    default:
      return crash(to_string(x), uptime, now);
  }
}

restart_decision restart_backoff::excuse(std::string reason) const {
  return start(limits_.backoff_min, std::move(reason));
}

restart_decision restart_backoff::crash(const std::string& what,
                                        restart_limits::duration uptime,
                                        clock::time_point now) {
  if (is_disk_full_)
    return start(next_delay(uptime), what + " while its disk is full");
  while (!crashes_.empty() && now - crashes_.front() >= limits_.period)
    crashes_.pop_front();
  crashes_.push_back(now);
  auto n = crashes_.size();
  if (n > limits_.max_restarts)
    return stop(1, what + "; crash " + std::to_string(n) + " within "
                     + std::to_string(limits_.period.count() / 1000)
                     + " s is above the limit");
  quick_crashes_ = uptime < limits_.min_uptime ? quick_crashes_ + 1 : 0;
  auto out = start(next_delay(uptime), what + "; crash " + std::to_string(n));
  out.suspects_commands = quick_crashes_ >= max_quick_crashes;
  return out;
}

restart_limits::duration
restart_backoff::next_delay(restart_limits::duration uptime) {
  auto is_first = last_delay_.count() == 0 || uptime >= limits_.min_uptime;
  last_delay_ = is_first ? limits_.backoff_min
                         : std::min(last_delay_ * 2, limits_.backoff_max);
  return last_delay_;
}

} // namespace coppice
