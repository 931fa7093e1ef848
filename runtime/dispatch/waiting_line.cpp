// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/waiting_line.hpp"

#include "runtime/dispatch/dispatcher_state.hpp"

#include <limits>
#include <tuple>
#include <utility>

namespace coppice::dispatching {

namespace {

/// Calls *f* for each order that has *x* in its current phase.
void for_each_order(task_queue& x, auto f) {
  using phase = task_queue::phase;
  if (x.state == phase::ready || x.state == phase::awaits_pool)
    for (auto& place : x.pools)
      f(place.pool->queues);
  if (x.state != phase::ready)
    return;
  f(x.in->queues);
  if (!x.shape->is_private_queue)
    f(x.shape->is_foreign ? x.in->product->foreign : x.in->product->own);
}

/// Moves *value* from *key* to *to* in *xs*. Without a key, it is not in *xs*.
template <class Key, class Value>
void change_key(std::map<Key, Value*>& xs, Value& value,
                std::optional<Key>& key, const std::optional<Key>& to) {
  if (key == to)
    return;
  if (key && to) {
    auto node = xs.extract(*key);
    node.key() = *to;
    xs.insert(std::move(node));
  } else if (key) {
    xs.erase(*key);
  } else if (to) {
    xs.emplace(*to, &value);
  }
  key = to;
}

} // namespace

queue_position just_before(const queue_position& x) {
  constexpr auto last = std::numeric_limits<uint64_t>::max();
  if (x.sequence > 0)
    return {x.priority, x.binding, x.sequence - 1};
  if (x.binding > 0)
    return {x.priority, x.binding - 1, last};
  return {x.priority + 1, std::numeric_limits<uint32_t>::max(), last};
}

bool by_first_task::operator()(const task_queue* x, const task_queue* y) const {
  return std::tie(x->sorted_at, x->task_class)
         < std::tie(y->sorted_at, y->task_class);
}

// -- queues -------------------------------------------------------------------

task_queue& waiting_line::queue_of(uint32_t product, uint32_t task_class,
                                   const class_state& x) {
  auto& owner = products_[product];
  auto& out = owner.queues[task_class];
  if (out.shape)
    return out;
  owner.number = out.product = product;
  out.task_class = task_class;
  out.owner_turn
    = x.shape->is_foreign ? &owner.foreign_turn : &owner.turns[x.owner];
  out.in = &owner.lanes[x.shape->number];
  out.in->shape = out.shape = x.shape;
  out.in->product = &owner;
  if (auto& shape = *x.shape; shape.size.ram_mib > 0 && shape.nodes == 1
                              && !shape.is_foreign && !shape.is_private_queue) {
    auto rest = shape.size;
    rest.ram_mib = 0;
    out.in->family = &owner.families[{shape.kind, shape.labels, rest}];
    if (out.in->family->number == 0)
      out.in->family->number = ++last_family_number_;
  }
  for (auto& [name, places] : x.pools) {
    auto& pool = owner.pools[name];
    pool.name = name;
    out.pools.push_back({&pool, places});
  }
  return out;
}

void waiting_line::add(task_queue& x, const cursor& after) {
  // The cursor only moves back: positions after it will be read anyway.
  if (x.state == task_queue::phase::empty || after < x.after)
    x.after = after;
  if (x.ahead && (!x.ahead->last || after < x.ahead->last))
    x.ahead.reset();
  if (x.state != task_queue::phase::ready || x.place_of(x.after) < x.sorted_at)
    move(x, task_queue::phase::ready);
  if (x.in->is_suspended || x.shape->state == task_shape::phase::asleep)
    resume(*x.in);
}

void waiting_line::drop(task_queue& x) {
  x.kept_turn.reset();
  x.ahead.reset();
  move(x, task_queue::phase::empty);
}

void waiting_line::park(task_queue& x, task_queue::phase why,
                        parked_queues& in) {
  move(x, why);
  x.parked_in = &in;
  in.insert(&x);
}

void waiting_line::wake(parked_queues& xs) {
  while (!xs.empty()) {
    auto& x = **xs.begin();
    move(x, task_queue::phase::ready);
    resume(*x.in);
  }
}

bool waiting_line::sort(task_queue& x) {
  auto is_alone = x.pools.empty() && x.in->queues.size() == 1
                  && x.in->product->ready_lanes.size() == 1;
  if (is_alone || x.sorted_at == x.place_of(x.after))
    return false;
  move(x, x.state);
  return true;
}

void waiting_line::keep_only(const std::set<uint32_t>& classes) {
  for (auto& [number, product] : products_) {
    std::set<const lane*> lanes;
    std::set<const lane_family*> families;
    std::set<const pool_state*> pools;
    std::set<const uint64_t*> turns;
    for (auto& [task_class, x] : product.queues) {
      if (!classes.contains(task_class)) {
        drop(x);
        continue;
      }
      lanes.insert(x.in);
      families.insert(x.in->family);
      turns.insert(x.owner_turn);
      for (auto& place : x.pools)
        pools.insert(place.pool);
    }
    std::erase_if(product.queues,
                  [&](auto& x) { return !classes.contains(x.first); });
    std::erase_if(product.lanes,
                  [&](auto& x) { return !lanes.contains(&x.second); });
    std::erase_if(product.families,
                  [&](auto& x) { return !families.contains(&x.second); });
    std::erase_if(product.turns,
                  [&](auto& x) { return !turns.contains(&x.second); });
    std::erase_if(product.full_pools,
                  [&](auto* x) { return !pools.contains(x); });
    std::erase_if(product.pools,
                  [&](auto& x) { return !pools.contains(&x.second); });
  }
}

void waiting_line::move(task_queue& x, task_queue::phase to) {
  auto was_ready = !x.in->queues.empty();
  for_each_order(x, [&](auto& order) { order.erase(&x); });
  if (to != x.state && x.parked_in)
    std::exchange(x.parked_in, nullptr)->erase(&x);
  auto count_in = [&](size_t& n) {
    n += to == task_queue::phase::empty ? 0 : 1;
    n -= x.state == task_queue::phase::empty ? 0 : 1;
  };
  count_in(queues_);
  if (x.shape->is_foreign)
    count_in(foreign_queues_);
  x.state = to;
  x.sorted_at = x.place_of(x.after);
  for_each_order(x, [&](auto& order) { order.insert(&x); });
  auto is_changed = was_ready == x.in->queues.empty();
  if (is_changed)
    shares_.count_waiting(x.product, x.shape->charge(), !was_ready);
  if (auto* family = x.in->family) {
    if (auto* other = family->sort(*x.in))
      relist(*other);
    if (family->has_hidden_lanes())
      long_families_.try_emplace(family->number, family);
    else
      long_families_.erase(family->number);
  }
  if (is_changed || x.in->family)
    relist(*x.in);
  else
    update(*x.in);
}

// -- lanes and shapes ---------------------------------------------------------

void waiting_line::relist(lane& x) {
  auto& product = *x.product;
  if (x.queues.empty() || x.is_hidden()) {
    product.ready_lanes.erase(x.shape->number);
    if (product.ready_lanes.empty())
      ready_products_.erase(product.number);
  } else if (product.ready_lanes.try_emplace(x.shape->number, &x).second) {
    ready_products_.try_emplace(product.number, &product);
    // It has missed the events that would have woken it while it was hidden.
    if (x.family)
      return resume(x);
  }
  update(x);
}

void waiting_line::show(lane& x) {
  x.is_found = true;
  found_.push_back(&x);
  relist(x);
}

void waiting_line::end_searches() {
  for (auto* x : std::exchange(found_, {})) {
    x->is_found = false;
    x->family->found = nullptr;
    x->family->refusals = 0;
    relist(*x);
  }
}

void waiting_line::suspend(lane& x) {
  x.is_suspended = true;
  update(x);
}

void waiting_line::resume(lane& x) {
  x.is_suspended = false;
  update(x);
  if (x.shape->state == task_shape::phase::asleep)
    set_phase(*x.shape, task_shape::phase::active);
}

void waiting_line::set_phase(task_shape& x, task_shape::phase to) {
  if (std::exchange(x.state, to) == task_shape::phase::asleep)
    asleep_.erase(&x);
  if (to == task_shape::phase::asleep)
    asleep_.insert(&x);
  update(x);
}

void waiting_line::wake_shapes() {
  while (!asleep_.empty())
    set_phase(**asleep_.begin(), task_shape::phase::active);
}

void waiting_line::update(lane& x) {
  auto& shape = *x.shape;
  auto had_lanes = !shape.lanes.empty();
  change_key(shape.lanes, x, x.rank,
             x.queues.empty() || x.is_suspended || x.is_hidden()
               ? std::nullopt
               : std::optional{rank_of(x)});
  if (had_lanes == shape.lanes.empty())
    for (auto* what : shape.matching)
      what->ready_shapes += had_lanes ? -1 : 1;
  update(shape);
}

void waiting_line::update(task_shape& x) {
  std::optional<turn> to;
  if (x.state == task_shape::phase::active && !x.lanes.empty()) {
    auto& [rank, first] = *x.lanes.begin();
    to = {rank, (*first->queues.begin())->sorted_at, x.number};
  }
  change_key(turns_, x, x.at, to);
}

lane* waiting_line::next() {
  while (!turns_.empty()) {
    auto& lanes = turns_.begin()->second->lanes;
    auto& first = *lanes.begin()->second;
    if ((turns_.size() == 1 && lanes.size() == 1)
        || first.rank == rank_of(first))
      return &first;
    update(first);
  }
  return nullptr;
}

// -- properties ---------------------------------------------------------------

product_state* waiting_line::find(uint32_t product) {
  auto i = products_.find(product);
  return i == products_.end() ? nullptr : &i->second;
}

std::vector<product_state*> waiting_line::ready_products() const {
  std::vector<product_state*> out;
  out.reserve(ready_products_.size());
  for (auto& [number, x] : ready_products_)
    out.push_back(x);
  return out;
}

bool waiting_line::is_promoted(const lane& x) const {
  auto found = promotions_.of(x.product->number);
  if (!found || x.queues.empty())
    return false;
  // The cursor passes a cancelled task, and the next one must not inherit this.
  auto& first = **x.queues.begin();
  return found->task.task_class == first.task_class
         && first.after < found->task.at;
}

share_book::rank waiting_line::rank_of(const lane& x) const {
  auto found = promotions_.of(x.product->number);
  return found && is_promoted(x)
           ? found->rank
           : shares_.rank_of(x.product->number, x.shape->size);
}

} // namespace coppice::dispatching
