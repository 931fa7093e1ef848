// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that knows the workers, and chooses among them.

#include "runtime/dispatch/dispatcher.hpp"
#include "runtime/invariant.hpp"
#include "runtime/lease/lease_rules.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

/// Puts the workers with GPUs into separate profiles.
constexpr auto has_gpus_label = "@has=gpus";

void sort_unique(std::vector<std::string>& xs) {
  std::sort(xs.begin(), xs.end());
  xs.erase(std::unique(xs.begin(), xs.end()), xs.end());
}

bool has_kind(const std::vector<std::string>& kinds, const std::string& kind) {
  return std::binary_search(kinds.begin(), kinds.end(), kind);
}

} // namespace

bool dispatching::class_state::matches(
  const std::vector<std::string>& kinds,
  const std::vector<std::string>& offered) const {
  return bad_rule.empty() && has_kind(kinds, kind)
         && labels_match(rules, offered);
}

bool dispatching::most_free::operator()(const worker_state* x,
                                        const worker_state* y) const {
  auto rank = [this](const worker_state& w) {
    return std::make_tuple(~w.room.idle[by], w.chosen, std::cref(w.key));
  };
  return rank(*x) < rank(*y);
}

// -- offers -------------------------------------------------------------------

void dispatcher::unlist(worker_state& x) {
  for (size_t i = 0; x.what && i < orders_; ++i)
    x.what->free[i].erase(&x);
}

void dispatcher::relist(worker_state& x) {
  x.room = x.room_for(0);
  for (size_t i = 0; x.what && x.room.free > 0 && i < orders_; ++i)
    x.what->free[i].insert(&x);
}

void dispatcher::set_offered(worker_state& x, const slot_offer& slots) {
  // A scheduling client has as many slots as it asks for at the moment.
  if (!client_of(x.key.node))
    capacity_ = capacity_.less(x.offered.total) + slots.total;
  x.offered = slots;
}

void dispatcher::label_with_node_name(const std::string& node) {
  if (!named_.insert(node).second)
    return;
  auto i = workers_.lower_bound({node, 0});
  for (; i != workers_.end() && i->first.node == node; ++i)
    if (auto* what = i->second.what)
      offer(i->first, std::vector{what->kinds}, std::vector{what->labels},
            slot_offer{i->second.offered});
}

dispatcher::profile* dispatcher::join_profile(std::vector<std::string> kinds,
                                              std::vector<std::string> labels) {
  auto [i, added] = profiles_.try_emplace({kinds, labels});
  auto& x = i->second;
  ++x.workers;
  if (!added)
    return &x;
  x.kinds = std::move(kinds);
  x.labels = std::move(labels);
  for (auto& [number, c] : classes_) {
    if (!c.matches(x.kinds, x.labels))
      continue;
    c.matching.insert(&x);
    if (!c.ready.empty())
      ++x.ready_classes;
  }
  return &x;
}

void dispatcher::leave_profile(worker_state& x) {
  unlist(x);
  auto* what = std::exchange(x.what, nullptr);
  if (!what || --what->workers > 0)
    return;
  for (auto& [number, c] : classes_)
    c.matching.erase(what);
  profiles_.erase(profile_key{what->kinds, what->labels});
}

void dispatcher::offer(const worker_key& worker,
                       const std::vector<std::string>& kinds,
                       const std::vector<std::string>& labels,
                       const slot_offer& slots) {
  auto [i, added] = workers_.try_emplace(worker);
  auto& x = i->second;
  if (added)
    x.key = worker;
  auto key = profile_key{kinds, labels};
  if (named_.contains(worker.node))
    key.second.push_back(std::string{node_label_prefix} + worker.node);
  if (slots.total.gpus > 0)
    key.second.emplace_back(has_gpus_label);
  sort_unique(key.first);
  sort_unique(key.second);
  if (!x.what || x.what->kinds != key.first || x.what->labels != key.second) {
    leave_profile(x);
    x.what = join_profile(std::move(key.first), std::move(key.second));
    ++capacity_version_;
  }
  if (x.offered.total != slots.total)
    ++capacity_version_;
  unlist(x);
  set_offered(x, slots);
  relist(x);
}

void dispatcher::withdraw(const worker_key& worker) {
  auto i = workers_.find(worker);
  if (i == workers_.end())
    return;
  auto& x = i->second;
  for (auto& [number, id] : std::exchange(x.bids, {}))
    settled(id, false);
  for (auto& kept : std::vector{x.news.line})
    if (kept.number != 0)
      end_reservation(*reserving_classes_.at(kept.number));
  leave_profile(x);
  ++capacity_version_;
  set_offered(x, {});
  x.news = {};
  relist(x);
  // Kept while something is in flight, in case the worker returns before that.
  if (x.reserved.slots == 0)
    workers_.erase(i);
}

// -- choices ------------------------------------------------------------------

dispatcher::worker_state*
dispatcher::best_worker(const class_state& x, bool only_unwanted,
                        const std::vector<std::string>& avoided) const {
  auto is_open = [&](const worker_state* w) {
    return std::ranges::count(avoided, w->key.node) == 0
           && !is_preempted_for_other(x, *w)
           && !(x.is_foreign() && now_ < w->left.lapsed_until);
  };
  if (auto* w = x.saved.on; w && !only_unwanted && is_open(w)
                            && w->room_for(x.saved.number).fits(x.size))
    return w;
  auto by = x.size.scarcest();
  // Other tasks leave the workers with GPUs to those that need them.
  auto is_better = [&](const worker_state* a, const worker_state* b) {
    auto wastes
      = [&](auto* w) { return x.size.gpus == 0 && w->offered.total.gpus > 0; };
    return wastes(a) != wastes(b) ? wastes(b) : most_free{by}(a, b);
  };
  worker_state* best = nullptr;
  for (auto* what : x.matching) {
    if (only_unwanted && what->ready_classes > 0)
      continue;
    for (auto* w : what->free[static_cast<size_t>(by)]) {
      if (!x.size.is_plain() && w->room.idle[by] < x.size[by])
        break; // The others have even less.
      if (!w->room.fits(x.size) || !is_open(w))
        continue;
      if (!best || is_better(w, best))
        best = w;
      break;
    }
  }
  return best;
}

void dispatcher::reserve(worker_state& x, const resources& size) {
  COPPICE_ASSERT(x.what && x.offered.less(x.reserved).fits(size));
  unlist(x);
  x.reserved += size;
  x.chosen = ++choices_;
  // Older workers do not count their starts.
  starts_ += x.news.starts == 0 ? 1 : 0;
  relist(x);
}

void dispatcher::release(const worker_key& worker, const resources& size,
                         bool granted) {
  auto i = workers_.find(worker);
  if (i == workers_.end())
    return;
  auto& x = i->second;
  unlist(x);
  x.reserved = x.reserved.less(size);
  if (granted)
    x.offered = x.offered.less(size);
  relist(x);
  if (!x.what && x.reserved.slots == 0)
    workers_.erase(i);
}

// -- properties ---------------------------------------------------------------

bool dispatcher::could_run(uint32_t task_class,
                           const std::vector<std::string>& kinds,
                           const std::vector<std::string>& labels,
                           const slot_offer& slots) const {
  auto i = classes_.find(task_class);
  if (i == classes_.end() || !slots.total.covers(i->second.size))
    return false;
  auto sorted = kinds;
  sort_unique(sorted);
  return i->second.matches(sorted, labels);
}

std::vector<bool>
dispatcher::rooms_for(const std::vector<uint32_t>& classes,
                      const std::set<std::string>& avoided) const {
  std::vector<std::pair<profile*, slot_offer>> rooms;
  for (auto& [key, x] : workers_)
    if (x.what && x.room.free > 0 && !avoided.contains(key.node))
      rooms.emplace_back(x.what, x.room);
  // For each class, the number of leading entries in `rooms` that it cannot
  // use.
  std::map<uint32_t, size_t> passed;
  std::vector<bool> out;
  for (auto number : classes) {
    auto x = classes_.find(number);
    auto& i = passed.try_emplace(number, x == classes_.end() ? rooms.size() : 0)
                .first->second;
    while (i < rooms.size()
           && !(x->second.matching.contains(rooms[i].first)
                && rooms[i].second.fits(x->second.size)))
      ++i;
    out.push_back(i < rooms.size());
    if (out.back())
      rooms[i].second = rooms[i].second.less(x->second.size);
  }
  return out;
}

uint64_t dispatcher::free_slots() const {
  uint64_t sum = 0;
  for (auto& [key, x] : workers_)
    if (x.what)
      sum += x.offered.less(x.reserved).free;
  return sum;
}

} // namespace coppice
