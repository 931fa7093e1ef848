// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/dispatcher.hpp"

#include "runtime/invariant.hpp"

#include <algorithm>
#include <limits>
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

/// Returns whether classes of this size share a turn, and go by the order of
/// their tasks.
bool shares_turn(const resources& x) {
  return x.scarcest() != resource::slots;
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

// -- what waits ---------------------------------------------------------------

void dispatcher::define_class(uint32_t task_class, const std::string& kind,
                              const std::vector<std::string>& labels,
                              resources size,
                              const std::vector<pool_limit>& pools) {
  auto [i, added] = classes_.try_emplace(task_class);
  if (!added)
    return;
  auto& x = i->second;
  x.at.task_class = task_class;
  x.kind = kind;
  x.size = size;
  x.size.slots = std::max(size.slots, 1u);
  // Clusters without such classes do not pay for these orders.
  if (auto n = static_cast<size_t>(size.scarcest()) + 1; n > orders_) {
    orders_ = n;
    for (auto& [key, worker] : workers_)
      relist(worker);
  }
  if (size.scarcest() == resource::ram)
    by_ram_.emplace(size.ram_mib, &x);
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
  if (auto full = full_.find({product, task_class}); full != full_.end()) {
    turn_back(full->second);
  } else if (auto known = x.ready.find(product); known != x.ready.end()) {
    turn_back(known->second.after);
    if (shares_turn(x.size))
      take_turn(x);
  } else {
    add_product(x, product, before);
  }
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
  auto product = next_product(x);
  x.at.product_served = served_[product];
  if (shares_turn(x.size)) {
    x.at.class_served = sized_served_[x.size.scarcest()];
    x.at.after = x.ready.at(product).after;
  }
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
  end_saving(x);
  x.stuck = 0;
  for (auto* what : x.matching) {
    COPPICE_ASSERT(what->ready_classes > 0);
    --what->ready_classes;
  }
}

void dispatcher::count_served(class_state& x, uint32_t product) {
  served_[product] = ++picks_;
  turns_.erase(x.at);
  (shares_turn(x.size) ? sized_served_[x.size.scarcest()] : x.at.class_served)
    = picks_;
  take_turn(x);
}

// -- who gets what ------------------------------------------------------------

std::optional<worker_key> dispatcher::claim(uint32_t task_class) {
  auto i = classes_.find(task_class);
  if (i == classes_.end())
    return std::nullopt;
  // A new task must not take a worker that a waiting task could use.
  auto* worker
    = i->second.pools.empty() ? best_worker(i->second, true) : nullptr;
  if (!worker || (worker->news.is_shared && !i->second.size.is_plain()))
    return std::nullopt;
  reserve(*worker, i->second.size);
  return worker->key;
}

void dispatcher::claim_settled(uint32_t task_class, const worker_key& worker,
                               bool granted) {
  if (auto i = classes_.find(task_class); i != classes_.end())
    release(worker, i->second.size, granted);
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

std::optional<std::pair<uint32_t, queue_position>>
dispatcher::peek(queue_reader& queue, class_state& x) {
  while (auto product = next_with_place(queue, x.at.task_class, x)) {
    auto place = x.ready.at(*product);
    if (auto found = next_waiting(queue, x.at.task_class, *product, place))
      return std::pair{*product, *found};
    drop_product(x, *product);
  }
  return std::nullopt;
}

bool dispatcher::pick_one(queue_reader& queue, uint32_t task_class,
                          class_state& x) {
  auto* worker = best_worker(x, false);
  if (!worker)
    return false;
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
    reserve(*worker, x.size);
    COPPICE_ASSERT(!in_flight(id));
    flights_.emplace(id, flight{task_class, *found, worker->key});
    if (!bid(x, *worker, id))
      to_lease_.push_back({id, task_class, worker->key});
    return true;
  }
  return false;
}

std::vector<dispatcher::pick> dispatcher::pick_all(queue_reader& queue,
                                                   size_t limit) {
  review_savings(queue);
  // Classes without a free worker are set aside, so that each is tried once.
  std::vector<class_state*> blocked;
  std::map<uint32_t, size_t> wanted;
  auto unblock = [&] {
    wanted.clear();
    for (auto* x : std::exchange(blocked, {}))
      if (!x->ready.empty())
        take_turn(*x);
  };
  while (to_lease_.size() < limit && !turns_.empty()) {
    auto next = *turns_.begin();
    auto& x = classes_.at(next.task_class);
    take_turn(x);
    if (x.at != next)
      continue; // Another class has served its product.
    auto savings = savers_.size();
    auto picked
      = yield_to_larger(queue, x) || pick_one(queue, next.task_class, x);
    while (!picked && overrule_saving(queue, x))
      picked = pick_one(queue, next.task_class, x);
    if (savers_.size() < savings)
      unblock(); // There is more room.
    if (picked || x.ready.empty())
      continue;
    want_saving(queue, x, wanted);
    turns_.erase(x.at);
    blocked.push_back(&x);
  }
  unblock();
  auto result = std::exchange(to_lease_, {});
  for (; result.size() > limit; result.pop_back())
    to_lease_.push_back(std::move(result.back()));
  return result;
}

bool dispatcher::settled(const task_id& id, bool granted) {
  auto node = flights_.extract(id);
  if (node.empty())
    return false;
  auto& x = node.mapped();
  auto& task_class = classes_.at(x.task_class);
  auto& worker = workers_.at(x.worker);
  COPPICE_ASSERT(worker.reserved.covers(task_class.size));
  if (x.saving != 0) {
    std::erase(worker.served, saving{x.saving, task_class.size});
    to_tell_.insert(x.worker);
  }
  release(x.worker, task_class.size, granted);
  if (granted)
    task_class.stuck = 0;
  if (granted && shares_turn(task_class.size))
    started_at_[id.product] = starts_;
  count_picked(task_class, id.product, false);
  if (!granted)
    mark_ready(id.product, x.task_class, x.position);
  return !task_class.pools.empty();
}

// -- properties ---------------------------------------------------------------

bool dispatcher::known_class(uint32_t task_class) const {
  return classes_.count(task_class) > 0;
}

bool dispatcher::in_flight(const task_id& id) const {
  return flights_.count(id) > 0;
}

size_t dispatcher::in_flight() const {
  return flights_.size();
}

size_t dispatcher::ready_pairs() const {
  size_t sum = 0;
  for (auto& x : turns_)
    sum += classes_.at(x.task_class).ready.size();
  return sum;
}

} // namespace coppice
