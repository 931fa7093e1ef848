// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that gives large gaps to large tasks. Otherwise
// small tasks fill the few large workers, and the large ones are left for the
// end, when all other workers are idle.

#include "runtime/dispatch/dispatcher.hpp"

#include <algorithm>

namespace coppice {

uint64_t dispatcher::median_ram() {
  if (median_ram_.first == shapes_)
    return median_ram_.second;
  std::vector<uint64_t> all;
  for (auto& [key, x] : workers_)
    if (x.offered.total.ram_mib > 0)
      all.push_back(x.offered.total.ram_mib);
  std::ranges::sort(all);
  median_ram_ = {shapes_, all.empty() ? 0 : all[(all.size() - 1) / 2]};
  return median_ram_.second;
}

bool dispatcher::may_overtake(queue_reader& queue, class_state& x,
                              class_state& other) {
  auto own = peek(queue, x);
  auto next = own ? peek(queue, other) : std::nullopt;
  return next && own->first == next->first
         && own->second.priority >= next->second.priority;
}

bool dispatcher::yield_to_larger(queue_reader& queue, class_state& x) {
  if (x.size.scarcest() != resource::ram || x.saved.on)
    return false;
  auto above = std::max(median_ram(), x.size.ram_mib);
  auto* on = by_ram_.begin()->first > above ? best_worker(x, false) : nullptr;
  if (!on)
    return false;
  auto total = on->offered.total.ram_mib;
  auto gap = on->room.idle.ram_mib;
  uint64_t largest = 0;
  for (auto [mib, larger] : by_ram_) {
    if (mib <= above)
      break;
    if (!may_save(*larger, *on) || !may_overtake(queue, *larger, x))
      continue;
    if (on->room.fits(larger->size))
      return pick_one(queue, larger->at.task_class, *larger);
    largest = std::max(largest, mib);
    // This much is free even on a worker that is full of the largest tasks.
    auto rest = total % largest;
    if (gap <= rest || gap < mib / 2 || larger->saved.on || larger->stuck > 0)
      continue;
    end_saving(*larger);
    begin_saving(*larger, *on);
    larger->saved.is_extra = true;
    return true;
  }
  return false;
}

} // namespace coppice
