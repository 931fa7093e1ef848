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
  if (!std::ranges::is_sorted(xs))
    std::ranges::sort(xs);
  xs.erase(std::unique(xs.begin(), xs.end()), xs.end());
}

bool has_kind(const std::vector<std::string>& kinds, const std::string& kind) {
  return std::binary_search(kinds.begin(), kinds.end(), kind);
}

} // namespace

bool dispatching::task_shape::matches(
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

bool dispatching::most_free::operator()(uint64_t amount,
                                        const worker_state* y) const {
  return y->room.idle[by] < amount;
}

// -- offers -------------------------------------------------------------------

void dispatcher::unlist(worker_state& x) {
  for (size_t i = 0; x.what && i < orders_; ++i)
    x.what->free[i].erase(&x);
}

void dispatcher::relist(worker_state& x) {
  x.room = x.unused = x.offered.less(x.reserved);
  x.plan.clear();
  if (!x.news.line.empty()) {
    x.future = timeline_of(x);
    x.plan = plan_reservations(x.future, x.news.line);
  }
  if (!x.plan.empty() || x.left.size.slots > 0) {
    for (auto& y : x.plan)
      x.room.idle = x.room.idle.at_most(y.spare);
    x.room.idle = x.room.idle.less(x.left.size);
    x.room.free = std::min(x.room.free, x.room.idle.slots);
  }
  for (size_t i = 0; x.what && x.room.free > 0 && i < orders_; ++i)
    x.what->free[i].insert(&x);
}

timeline dispatcher::timeline_of(const worker_state& x) const {
  return {now_, x.offered.total, x.offered.total.less(x.unused.idle),
          running_.attempts_on(x.key)};
}

void dispatcher::hear_running(const worker_key& worker,
                              std::optional<running_report> report,
                              assignment_progress progress) {
  if (report && !reservations_.empty())
    changed_workers_.insert(worker);
  running_.pulled(worker, std::move(report), progress);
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
  x.is_loopback = std::ranges::count(x.labels, loopback_label) > 0;
  for (auto& [key, c] : shapes_) {
    if (!c.matches(x.kinds, x.labels))
      continue;
    c.matching.insert(&x);
    if (!c.lanes.empty())
      ++x.ready_shapes;
    if (c.state == task_shape::phase::asleep)
      line_.set_phase(c, task_shape::phase::active);
  }
  return &x;
}

void dispatcher::leave_profile(worker_state& x) {
  unlist(x);
  auto* what = std::exchange(x.what, nullptr);
  if (!what || --what->workers > 0)
    return;
  for (auto& [key, c] : shapes_)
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
  if (slots.total.milli_gpus > 0)
    key.second.emplace_back(has_gpus_label);
  sort_unique(key.first);
  sort_unique(key.second);
  auto version = capacity_version_;
  auto before = x.unused;
  if (!x.what || x.what->kinds != key.first || x.what->labels != key.second) {
    leave_profile(x);
    x.what = join_profile(std::move(key.first), std::move(key.second));
    before = {};
    ++capacity_version_;
  }
  if (x.offered.total != slots.total)
    ++capacity_version_;
  unlist(x);
  set_offered(x, slots);
  relist(x);
  wake_sleepers(x, before);
  // A worker that joins or returns may be free earlier than a reserved one.
  if (version != capacity_version_ && !reservations_.empty())
    changed_workers_.insert(worker);
  if (version != capacity_version_)
    std::erase_if(wakeups_.unrunnable, [&](task_shape* shape) {
      if (may_reserve_on(*shape, x))
        line_.wake(shape->unrunnable);
      return shape->unrunnable.empty();
    });
}

void dispatcher::withdraw(const worker_key& worker) {
  auto i = workers_.find(worker);
  if (i == workers_.end())
    return;
  auto& x = i->second;
  for (auto& [number, task] : std::exchange(x.bids, {}))
    settled(task.id(), false);
  for (auto& kept : std::vector{x.news.line})
    if (kept.number != 0)
      end_reservation(reservations_.at(kept.number));
  leave_profile(x);
  ++capacity_version_;
  set_offered(x, {});
  set_line(x, {});
  x.news = {};
  // Kept while something is in flight, in case the worker returns before that.
  if (x.reserved.slots == 0)
    workers_.erase(i);
}

// -- choices ------------------------------------------------------------------

bool dispatcher::may_reserve_on(const task_shape& x,
                                const worker_state& worker) {
  return x.matching.contains(worker.what)
         && (x.size.is_plain() || worker.offered.total.covers(x.size));
}

bool dispatcher::is_runnable(task_shape& x) const {
  if (x.is_plain() || x.matching.empty())
    return !x.matching.empty();
  auto suits = [&](auto& y) { return may_reserve_on(x, y.second); };
  if (!x.is_runnable || x.is_runnable->second != capacity_version_)
    x.is_runnable = {x.nodes > 1 ? count_sites(x) >= x.nodes
                                 : std::ranges::any_of(workers_, suits),
                     capacity_version_};
  return x.is_runnable->first;
}

dispatcher::worker_state*
dispatcher::best_worker(const task_shape& x, bool packs, bool only_unwanted,
                        const std::vector<std::string>& avoided) const {
  auto is_open = [&](const worker_state* w) {
    return w->room.fits(x.size) && std::ranges::count(avoided, w->key.node) == 0
           && !is_preempted_for_other(x, *w)
           && !(x.is_foreign && now_ < w->left.lapsed_until);
  };
  auto by = x.size.scarcest();
  // Other tasks leave the workers with GPUs to those that need them.
  auto is_better = [&](const worker_state* a, const worker_state* b) {
    auto wastes = [&](auto* w) {
      return x.size.milli_gpus == 0 && w->offered.total.milli_gpus > 0;
    };
    return wastes(a) != wastes(b) ? wastes(b) : most_free{by}(a, b) != packs;
  };
  worker_state* best = nullptr;
  auto search = [&](auto first, auto last) {
    if (auto i = std::find_if(first, last, is_open);
        i != last && (!best || is_better(*i, best)))
      best = *i;
  };
  worker_state* sharing = nullptr;
  auto part_of = [](auto* w) { return w->room.idle.gpu_part(); };
  for (auto* what : x.matching) {
    if (only_unwanted && what->ready_shapes > 0)
      continue;
    auto& free = what->free[static_cast<size_t>(by)];
    // A part goes to the fullest GPU on which it fits, so whole ones stay free.
    if (packs && x.size.gpu_part() > 0)
      for (auto* w : free)
        if (part_of(w) >= x.size.gpu_part() && is_open(w)
            && (!sharing || part_of(w) < part_of(sharing)))
          sharing = w;
    if (packs)
      search(std::reverse_iterator{free.upper_bound(x.size[by])}, free.rend());
    else // A worker that prefetches takes plain tasks without an idle slot.
      search(free.begin(),
             x.size.is_plain() ? free.end() : free.upper_bound(x.size[by]));
  }
  return sharing ? sharing : best;
}

void dispatcher::reserve(worker_state& x, const resources& size) {
  COPPICE_ASSERT(x.what && x.offered.less(x.reserved).fits(size));
  unlist(x);
  x.reserved += size;
  x.chosen = ++choices_;
  // Scheduling clients do not count their starts.
  starts_ += x.news.starts == 0 ? 1 : 0;
  relist(x);
}

void dispatcher::release(const worker_key& worker, const resources& size,
                         bool granted) {
  auto i = workers_.find(worker);
  if (i == workers_.end())
    return;
  auto& x = i->second;
  auto before = x.unused;
  unlist(x);
  x.reserved = x.reserved.less(size);
  if (granted)
    x.offered = x.offered.less(size);
  relist(x);
  if (x.what && !granted)
    wake_sleepers(x, before);
  if (!x.what && x.reserved.slots == 0)
    workers_.erase(i);
}

// -- properties ---------------------------------------------------------------

bool dispatcher::could_run(uint32_t task_class,
                           const std::vector<std::string>& kinds,
                           const std::vector<std::string>& labels,
                           const slot_offer& slots) const {
  auto i = classes_.find(task_class);
  if (i == classes_.end() || !slots.total.covers(i->second.shape->size))
    return false;
  auto sorted = kinds;
  sort_unique(sorted);
  return i->second.shape->matches(sorted, labels);
}

std::vector<bool>
dispatcher::rooms_for(const std::vector<restart_need>& needs,
                      const std::set<std::string>& avoided) const {
  std::vector<std::pair<const worker_state*, slot_offer>> rooms;
  for (auto& [key, x] : workers_)
    if (x.what && !avoided.contains(key.node))
      rooms.emplace_back(&x, x.room);
  // For each class, the number of leading entries in `rooms` that it cannot
  // use.
  std::map<uint32_t, size_t> passed;
  auto place = [&](const restart_need& need, const task_shape& x) {
    // For each network, the ranks that stay and the capacity for the others.
    std::array<size_t, 2> staying{};
    std::array<std::vector<slot_offer*>, 2> found;
    auto first = x.nodes > 1 ? size_t{0} : passed[need.task_class];
    for (auto i = first; i < rooms.size(); ++i) {
      auto& [worker, room] = rooms[i];
      passed[need.task_class] = i;
      if (!x.matching.contains(worker->what))
        continue;
      const size_t net = worker->what->is_loopback ? 1 : 0;
      if (need.own_nodes.contains(worker->key.node))
        ++staying.at(net);
      else if (room.free > 0 && room.fits(x.size))
        found.at(net).push_back(&room);
      if (staying.at(net) + found.at(net).size() < std::max<size_t>(x.nodes, 1))
        continue;
      for (auto* taken : found.at(net))
        *taken = taken->less(x.size);
      return true;
    }
    return false;
  };
  std::vector<bool> out;
  for (auto& need : needs) {
    auto x = classes_.find(need.task_class);
    out.push_back(x != classes_.end() && place(need, *x->second.shape));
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
