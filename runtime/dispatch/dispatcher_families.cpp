// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that searches the hidden lanes of families.

#include "runtime/dispatch/dispatcher.hpp"

#include <algorithm>

namespace coppice {

namespace {

/// A round stops searching a family for gaps after this many refusals.
constexpr size_t max_family_refusals = 32;

constexpr auto refused_lane_delay = std::chrono::seconds{1};

} // namespace

bool dispatcher::may_fit(const lane& x, bool uses_gaps) const {
  return (best_worker(*x.shape, false) || (uses_gaps && has_gap(*x.shape)))
         && shares_.allows(x.product->number, x.shape->charge());
}

bool dispatcher::search(dispatching::lane_family& x) {
  x.found = nullptr;
  auto lanes = x.by_memory();
  if (!x.has_hidden_lanes() || !may_fit(*lanes.front(), true))
    return false;
  // A cap may be reserved as well, so there any lane can be refused.
  auto end_of_certain
    = shares_.is_capped(lanes.front()->product->number)
        ? lanes.begin()
        : std::ranges::partition_point(
            lanes, [this](auto* y) { return may_fit(*y, false); });
  auto end
    = x.refusals >= max_family_refusals
        ? end_of_certain
        : std::partition_point(end_of_certain, lanes.end(),
                               [this](auto* y) { return may_fit(*y, true); });
  for (auto i = lanes.begin(); i != end; ++i)
    if (auto* y = *i; y->is_hidden()
                      && (i < end_of_certain || now_ >= y->refused_until)
                      && (!x.found || y->place < x.found->place)
                      && y->shape->state != task_shape::phase::blocked)
      x.found = y;
  if (x.found)
    line_.show(*x.found);
  return x.found != nullptr;
}

bool dispatcher::search_families() {
  auto has_found = false;
  for (auto& [number, x] : line_.long_families())
    has_found |= search(*x);
  return has_found;
}

void dispatcher::search_after(lane& x) {
  auto& family = *x.family;
  if (x.is_found && x.place
      && (x.is_suspended || x.shape->state != task_shape::phase::active)
      && may_fit(x, true)) {
    x.refused_until = now_ + refused_lane_delay;
    ++family.refusals;
  }
  if (!family.found || family.found == &x || !family.found->is_in_back)
    search(family);
}

} // namespace coppice
