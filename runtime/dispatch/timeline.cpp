// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/timeline.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// An attempt that is overdue by more than this may never end: its outputs may
/// wait for the store, or its thread may ignore the stop.
constexpr auto max_overdue = std::chrono::minutes{1};

} // namespace

timeline::ms timeline::end_of(const running_attempt& x) const {
  return x.end < now - max_overdue ? unknown_time : std::max(x.end, now);
}

resources timeline::free_at(ms time) const {
  auto left = used;
  for (auto& x : attempts)
    if (auto end = end_of(x); end != unknown_time && end <= time)
      left = left.less(x.size);
  return capacity.less(left);
}

timeline::ms timeline::earliest_fit(const resources& size) const {
  if (idle().covers(size))
    return now;
  std::vector<std::pair<ms, resources>> ends;
  for (auto& x : attempts)
    if (auto end = end_of(x); end != unknown_time)
      ends.emplace_back(end, x.size);
  std::ranges::sort(ends);
  auto left = used;
  for (auto& [end, freed] : ends) {
    left = left.less(freed);
    if (capacity.less(left).covers(size))
      return end;
  }
  return unknown_time;
}

timeline timeline::without_fillers() const {
  timeline out{now, capacity, used};
  for (auto& x : attempts)
    if (x.fills_gap)
      out.used = out.used.less(x.size);
    else
      out.attempts.push_back(x);
  return out;
}

} // namespace coppice
