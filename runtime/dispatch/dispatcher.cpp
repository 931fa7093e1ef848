// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/dispatcher.hpp"

#include "runtime/invariant.hpp"

#include <algorithm>
#include <limits>
#include <tuple>
#include <utility>

namespace coppice {

namespace {

/// Returns the position right before *x*, with nothing in between.
queue_position just_before(const queue_position& x) {
  constexpr auto last = std::numeric_limits<uint64_t>::max();
  if (x.sequence > 0)
    return {x.priority, x.binding, x.sequence - 1};
  if (x.binding > 0)
    return {x.priority, x.binding - 1, last};
  return {x.priority + 1, std::numeric_limits<uint32_t>::max(), last};
}

void sort_unique(std::vector<std::string>& xs) {
  std::sort(xs.begin(), xs.end());
  xs.erase(std::unique(xs.begin(), xs.end()), xs.end());
}

bool has_kind(const std::vector<std::string>& kinds, const std::string& kind) {
  return std::binary_search(kinds.begin(), kinds.end(), kind);
}

} // namespace

size_t count_ahead(queue_reader& queue, uint32_t product, uint32_t task_class,
                   const queue_position& position, size_t limit) {
  size_t n = 0;
  std::optional<queue_position> at;
  while (n < limit) {
    at = queue.first_after(product, task_class, at);
    if (!at || !(*at < position))
      break;
    ++n;
  }
  return n;
}

bool dispatcher::class_state::matches(
  const std::vector<std::string>& kinds,
  const std::vector<std::string>& labels) const {
  return bad_rule.empty() && has_kind(kinds, kind)
         && labels_match(rules, labels);
}

bool dispatcher::most_free::operator()(const worker_state* x,
                                       const worker_state* y) const {
  auto rank = [](const worker_state& w) {
    return std::make_tuple(~w.left().idle, w.chosen, std::cref(w.key));
  };
  return rank(*x) < rank(*y);
}

// -- what waits ---------------------------------------------------------------

void dispatcher::define_class(uint32_t task_class, const std::string& kind,
                              const std::vector<std::string>& labels,
                              uint32_t weight,
                              const std::vector<pool_limit>& pools) {
  auto [i, added] = classes_.try_emplace(task_class);
  if (!added)
    return;
  auto& x = i->second;
  x.at.task_class = task_class;
  x.kind = kind;
  x.weight = std::max(weight, 1u);
  x.pools = pools;
  for (auto& label : labels) {
    if (auto rule = parse_class_rule(label); rule)
      x.rules.push_back(std::move(rule.value()));
    else
      x.bad_rule = label.empty() ? "''" : label;
  }
  for (auto& [key, what] : profiles_)
    if (x.matches(what.kinds, what.labels))
      x.matching.insert(&what);
  for (auto& label : labels)
    if (label.starts_with(node_label_prefix))
      single_out(label.substr(node_label_prefix.size()));
}

void dispatcher::single_out(const std::string& node) {
  if (!named_.insert(node).second)
    return;
  auto i = workers_.lower_bound({node, 0});
  for (; i != workers_.end() && i->first.node == node; ++i)
    if (auto* what = i->second.what)
      offer(i->first, std::vector{what->kinds}, std::vector{what->labels},
            slot_offer{i->second.offered});
}

void dispatcher::mark_ready(uint32_t product, uint32_t task_class,
                            const std::optional<queue_position>& arrived) {
  auto i = classes_.find(task_class);
  if (i == classes_.end())
    return;
  auto& x = i->second;
  auto before = arrived ? std::optional{just_before(*arrived)} : std::nullopt;
  // Only ever moves back: what the cursor has not passed is read anyway.
  auto turn_back = [&](std::optional<queue_position>& after) {
    if (!before || (after && *before < *after))
      after = before;
  };
  if (auto full = full_.find({product, task_class}); full != full_.end())
    turn_back(full->second);
  else if (auto known = x.ready.find(product); known != x.ready.end())
    turn_back(known->second.after);
  else
    add_product(x, product, before);
}

void dispatcher::add_product(class_state& x, uint32_t product,
                             const std::optional<queue_position>& after) {
  auto& place = x.ready[product];
  place = {after, served_[product]};
  x.order.emplace(place.served, product);
  if (x.ready.size() == 1)
    for (auto* what : x.matching)
      ++what->ready_classes;
  take_turn(x);
}

uint32_t dispatcher::next_product(class_state& x) {
  COPPICE_ASSERT(!x.order.empty() && x.order.size() == x.ready.size());
  for (;;) {
    auto [served, product] = *x.order.begin();
    auto last = served_[product];
    if (served == last)
      return product;
    // Another class has served it since.
    x.order.erase(x.order.begin());
    x.order.emplace(last, product);
    x.ready.at(product).served = last;
  }
}

void dispatcher::take_turn(class_state& x) {
  turns_.erase(x.at);
  x.at.product_served = served_[next_product(x)];
  turns_.insert(x.at);
}

void dispatcher::drop_product(class_state& x, uint32_t product) {
  auto place = x.ready.find(product);
  COPPICE_ASSERT(place != x.ready.end());
  x.order.erase({place->second.served, product});
  x.ready.erase(place);
  if (!x.ready.empty())
    return;
  turns_.erase(x.at);
  for (auto* what : x.matching) {
    COPPICE_ASSERT(what->ready_classes > 0);
    --what->ready_classes;
  }
}

void dispatcher::count_served(class_state& x, uint32_t product) {
  served_[product] = ++picks_;
  turns_.erase(x.at);
  x.at.class_served = picks_;
  take_turn(x);
}

// -- who works ----------------------------------------------------------------

template <class F>
void dispatcher::update(worker_state& x, F change) {
  if (x.what)
    x.what->free.erase(&x);
  change();
  if (x.what && x.left().free > 0)
    x.what->free.insert(&x);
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
  auto* what = std::exchange(x.what, nullptr);
  if (!what)
    return;
  what->free.erase(&x);
  if (--what->workers > 0)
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
  sort_unique(key.first);
  sort_unique(key.second);
  if (!x.what || x.what->kinds != key.first || x.what->labels != key.second) {
    leave_profile(x);
    x.what = join_profile(std::move(key.first), std::move(key.second));
  }
  update(x, [&] { x.offered = slots; });
}

void dispatcher::withdraw(const worker_key& worker) {
  auto i = workers_.find(worker);
  if (i == workers_.end())
    return;
  auto& x = i->second;
  leave_profile(x);
  x.offered = {};
  // Kept while something is in flight, in case the worker returns before that.
  if (x.reserved == 0)
    workers_.erase(i);
}

// -- who gets what ------------------------------------------------------------

dispatcher::worker_state*
dispatcher::best_worker(const class_state& x, bool only_unwanted,
                        const std::vector<std::string>& avoided) const {
  auto is_open = [&](const worker_state* w) {
    return w != saved_ && std::ranges::count(avoided, w->key.node) == 0;
  };
  most_free better;
  worker_state* best = nullptr;
  for (auto* what : x.matching) {
    if (what->free.empty() || (only_unwanted && what->ready_classes > 0))
      continue;
    auto candidate = std::ranges::find_if(what->free, is_open);
    if (candidate == what->free.end())
      continue;
    if (!(*candidate)->left().fits(x.weight))
      continue; // Those with less do not fit either.
    if (!best || better(*candidate, best))
      best = *candidate;
  }
  return best;
}

dispatcher::worker_state*
dispatcher::worker_to_save(const class_state& x) const {
  most_free better;
  worker_state* best = nullptr;
  for (auto* what : x.matching) {
    auto large
      = std::find_if(what->free.begin(), what->free.end(),
                     [&](auto* w) { return w->offered.total >= x.weight; });
    if (large != what->free.end() && (!best || better(*large, best)))
      best = *large;
  }
  return best;
}

void dispatcher::reserve(worker_state& x, uint32_t weight) {
  COPPICE_ASSERT(x.what && x.left().fits(weight));
  update(x, [&] {
    x.reserved += weight;
    x.chosen = ++choices_;
  });
}

void dispatcher::release(const worker_key& worker, uint32_t weight,
                         bool granted) {
  auto i = workers_.find(worker);
  if (i == workers_.end())
    return;
  auto& x = i->second;
  update(x, [&] {
    x.reserved -= std::min(x.reserved, weight);
    if (granted)
      x.offered = x.offered.less(weight);
  });
  if (!x.what && x.reserved == 0)
    workers_.erase(i);
}

std::optional<worker_key> dispatcher::claim(uint32_t task_class) {
  auto i = classes_.find(task_class);
  if (i == classes_.end())
    return std::nullopt;
  // A new task must not take a worker that a waiting task could use.
  auto* worker
    = i->second.pools.empty() ? best_worker(i->second, true) : nullptr;
  if (!worker)
    return std::nullopt;
  reserve(*worker, i->second.weight);
  return worker->key;
}

void dispatcher::claim_settled(uint32_t task_class, const worker_key& worker,
                               bool granted) {
  if (auto i = classes_.find(task_class); i != classes_.end())
    release(worker, i->second.weight, granted);
}

std::optional<queue_position>
dispatcher::next_waiting(queue_reader& queue, uint32_t task_class,
                         uint32_t product, ready_product& x) const {
  for (;;) {
    auto found = queue.first_after(product, task_class, x.after);
    if (!found)
      return std::nullopt;
    x.after = found;
    if (!in_flight({product, found->binding, found->sequence}))
      return found;
  }
}

bool dispatcher::has_waiting(queue_reader& queue, uint32_t task_class,
                             class_state& x) {
  while (auto product = next_with_place(queue, task_class, x)) {
    auto& place = x.ready.at(*product);
    auto before = place.after;
    if (next_waiting(queue, task_class, *product, place)) {
      place.after = before;
      return true;
    }
    drop_product(x, *product);
  }
  return false;
}

std::optional<dispatcher::pick>
dispatcher::pick_one(queue_reader& queue, uint32_t task_class, class_state& x) {
  auto* worker = best_worker(x, false);
  if (!worker)
    return std::nullopt;
  while (auto product = next_with_place(queue, task_class, x)) {
    auto found
      = next_waiting(queue, task_class, *product, x.ready.at(*product));
    if (!found) {
      drop_product(x, *product);
      continue;
    }
    count_served(x, *product);
    count_picked(x, *product, true);
    task_id id{*product, found->binding, found->sequence};
    if (auto avoided = queue.failed_on(id); !avoided.empty())
      if (auto* other = best_worker(x, false, avoided))
        worker = other;
    reserve(*worker, x.weight);
    COPPICE_ASSERT(!in_flight(id));
    flights_.emplace(id, flight{task_class, *found, worker->key});
    return pick{id, task_class, worker->key};
  }
  return std::nullopt;
}

std::vector<dispatcher::pick> dispatcher::pick_all(queue_reader& queue,
                                                   size_t limit) {
  std::vector<pick> result;
  // Classes without a free worker are set aside, so that each is tried once.
  std::vector<class_state*> blocked;
  while (result.size() < limit && !turns_.empty()) {
    auto next = *turns_.begin();
    auto& x = classes_.at(next.task_class);
    take_turn(x);
    if (x.at != next)
      continue; // Another class has served its product.
    if (auto picked = pick_one(queue, next.task_class, x)) {
      result.push_back(std::move(*picked));
    } else if (!x.ready.empty()) {
      if (x.weight > 1 && !saved_ && has_waiting(queue, next.task_class, x))
        saved_ = worker_to_save(x);
      if (!x.ready.empty()) {
        turns_.erase(x.at);
        blocked.push_back(&x);
      }
    }
  }
  saved_ = nullptr;
  for (auto* x : blocked)
    take_turn(*x);
  return result;
}

bool dispatcher::settled(const task_id& id, bool granted) {
  auto node = flights_.extract(id);
  if (node.empty())
    return false;
  auto& x = node.mapped();
  auto& task_class = classes_.at(x.task_class);
  COPPICE_ASSERT(workers_.contains(x.worker)
                 && workers_.at(x.worker).reserved >= task_class.weight);
  release(x.worker, task_class.weight, granted);
  count_picked(task_class, id.product, false);
  if (!granted)
    mark_ready(id.product, x.task_class, x.position);
  return !task_class.pools.empty();
}

// -- properties ---------------------------------------------------------------

bool dispatcher::known_class(uint32_t task_class) const {
  return classes_.count(task_class) > 0;
}

bool dispatcher::could_run(uint32_t task_class,
                           const std::vector<std::string>& kinds,
                           const std::vector<std::string>& labels,
                           const slot_offer& slots) const {
  auto i = classes_.find(task_class);
  if (i == classes_.end() || slots.total < i->second.weight)
    return false;
  auto sorted = kinds;
  sort_unique(sorted);
  return i->second.matches(sorted, labels);
}

bool dispatcher::in_flight(const task_id& id) const {
  return flights_.count(id) > 0;
}

size_t dispatcher::in_flight() const {
  return flights_.size();
}

uint64_t dispatcher::free_slots() const {
  uint64_t sum = 0;
  for (auto& [key, x] : workers_)
    if (x.what)
      sum += x.left().free;
  return sum;
}

size_t dispatcher::ready_pairs() const {
  size_t sum = 0;
  for (auto& x : turns_)
    sum += classes_.at(x.task_class).ready.size();
  return sum;
}

} // namespace coppice
