// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "gateway/forward/balance.hpp"

#include <algorithm>
#include <utility>

namespace coppice::forward {

namespace {

using ms = std::chrono::milliseconds;

ms doubled(ms first, uint32_t times, ms last) {
  return times >= 16 ? last : std::min(first * (1 << times), last);
}

bool is_same(const route_place& x, const route_place& y) {
  return x.instance == y.instance && x.epoch == y.epoch && x.node == y.node
         && x.address == y.address;
}

} // namespace

void balance::update(const std::vector<route_place>& places, size_t most_open) {
  most_open_ = most_open;
  std::vector<entry> next;
  for (auto& place : places) {
    entry y;
    auto known = std::find_if(entries_.begin(), entries_.end(),
                              [&](auto& x) { return is_same(x.place, place); });
    if (known != entries_.end())
      y = std::move(*known);
    y.place = place;
    next.push_back(std::move(y));
  }
  entries_ = std::move(next);
}

std::optional<route_place> balance::pick(time now) {
  return take(choose(now, false));
}

std::optional<route_place>
balance::pick_sticky(time now, std::optional<uint32_t> instance) {
  if (auto* home = instance ? home_of(*instance, now) : nullptr)
    return take(has_room(*home, now) ? home : nullptr);
  return take(choose(now, true));
}

bool balance::has_room(const entry& x, time now) const {
  return x.place.ready && x.open < most_open_ && now >= x.rests_until;
}

balance::entry* balance::home_of(uint32_t instance, time now) {
  entry* home = nullptr;
  for (auto& x : entries_) {
    auto refuses = x.has_refused && now < x.rests_until;
    if (x.place.instance == instance && x.place.ready && now >= x.out_until
        && !refuses && (!home || x.place.epoch < home->place.epoch))
      home = &x;
  }
  return home;
}

balance::entry* balance::choose(time now, bool only_homes) {
  auto is_spare = [&](const entry& x) {
    auto* home = only_homes ? home_of(x.place.instance, now) : nullptr;
    return home != nullptr && home != &x;
  };
  auto search = [&](bool also_out) {
    entry* best = nullptr;
    for (size_t i = 0; i < entries_.size(); ++i) {
      auto& x = entries_[(turn_ + i) % entries_.size()];
      if (!has_room(x, now) || (!also_out && now < x.out_until))
        continue;
      if ((!best || x.open < best->open) && !is_spare(x))
        best = &x;
    }
    return best;
  };
  auto* best = search(false);
  // If all ready places are out, one of them is better than none. Busy ones are
  // worth waiting for.
  if (!best && std::none_of(entries_.begin(), entries_.end(), [&](auto& x) {
        return x.place.ready && now >= x.out_until;
      }))
    best = search(true);
  if (best)
    turn_ = static_cast<size_t>(best - entries_.data()) + 1;
  return best;
}

std::optional<route_place> balance::take(entry* x) {
  if (!x)
    return std::nullopt;
  ++x->open;
  return x->place;
}

balance::entry* balance::find(const route_place& place) {
  auto x = std::find_if(entries_.begin(), entries_.end(),
                        [&](auto& y) { return is_same(y.place, place); });
  return x == entries_.end() ? nullptr : &*x;
}

void balance::give_back(const route_place& place) {
  if (auto* x = find(place); x && x->open > 0)
    --x->open;
}

void balance::judge(const route_place& place, place_verdict verdict, time now) {
  auto* x = find(place);
  if (!x)
    return;
  switch (verdict) {
    case place_verdict::fine:
      x->failures = 0;
      x->outs = 0;
      x->rests_until = {};
      x->out_until = {};
      break;
    case place_verdict::failed:
      fail(*x, true, now);
      break;
    case place_verdict::refused:
      fail(*x, false, now);
      break;
    case place_verdict::nothing:
      break;
  }
}

void balance::fail(entry& x, bool counts, time now) {
  x.has_refused = !counts;
  // Deliveries that were under way together fail together. For the pauses, that
  // is one failure of the place.
  if (now < x.rests_until)
    return;
  if (now >= std::max(x.rests_until, x.out_until) + most_apart) {
    x.failures = 0;
    x.outs = 0;
  }
  ++x.failures;
  x.rests_until = now + doubled(first_rest, x.failures - 1, last_rest);
  if (counts && x.failures >= most_failures && now >= x.out_until)
    x.out_until = now + doubled(first_out, x.outs++, last_out);
}

bool balance::has(const route_place& place) const {
  return std::any_of(entries_.begin(), entries_.end(),
                     [&](auto& x) { return is_same(x.place, place); });
}

bool balance::has_ready() const {
  return std::any_of(entries_.begin(), entries_.end(),
                     [](auto& x) { return x.place.ready; });
}

} // namespace coppice::forward
