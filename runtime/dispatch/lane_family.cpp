// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/lane_family.hpp"

#include "runtime/dispatch/waiting_state.hpp"

#include <algorithm>
#include <iterator>

namespace coppice::dispatching {

lane* lane_family::sort(lane& x) {
  auto same_size = std::ranges::lower_bound(
    by_memory_, x.shape->size.ram_mib, {},
    [](const lane* y) { return y->shape->size.ram_mib; });
  if (x.place)
    (x.is_in_back ? back_ : front_).erase(*x.place);
  if (x.place && x.queues.empty())
    by_memory_.erase(same_size);
  else if (!x.place && !x.queues.empty())
    by_memory_.insert(same_size, &x);
  x.place.reset();
  x.is_in_back = false;
  if (!x.queues.empty()) {
    x.place = {(*x.queues.begin())->sorted_at, x.shape->number};
    x.is_in_back = !back_.empty() && back_.begin()->first < *x.place;
    (x.is_in_back ? back_ : front_).emplace(*x.place, &x);
  }
  lane* moved = nullptr;
  if (front_.size() > front_size)
    moved
      = back_.insert(front_.extract(std::prev(front_.end()))).position->second;
  else if (front_.size() < front_size && !back_.empty())
    moved = front_.insert(back_.extract(back_.begin())).position->second;
  if (moved)
    moved->is_in_back = !moved->is_in_back;
  return moved;
}

} // namespace coppice::dispatching
