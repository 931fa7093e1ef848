// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/dispatch/dispatcher.hpp"

#include "runtime/invariant.hpp"
#include "runtime/spec/private_queue.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// In one turn, a product with short tasks gets at most `max_picks_per_turn`
/// slots, and at most 1 / `turns_per_cluster` of all slots. The rows of its
/// tasks are adjacent, so leasing several costs little more than leasing one.
constexpr uint32_t max_picks_per_turn = 64;
constexpr uint32_t turns_per_cluster = 16;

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
  x.labels = labels;
  x.is_private_queue = has_queue_label(labels);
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
    if (label.starts_with(node_label_prefix)
        || label.starts_with(other_node_prefix))
      label_with_node_name(label.substr(label.find('=') + 1));
}

void dispatcher::set_limits(limits_by_product xs) {
  shares_.set_limits(std::move(xs));
}

void dispatcher::hear_end(uint32_t product, bool was_short) {
  shares_.count_end(product, was_short, now_);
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

bool dispatcher::serve(queue_reader& queue, class_state& x, size_t limit) {
  auto* worker = best_worker(x, false);
  auto product = x.at.rank.product;
  if (!worker) {
    wait_for_cap(queue, x, product);
    return false;
  }
  if (set_aside(queue, x, product))
    return true;
  if (x.is_foreign()) {
    auto is_own = [](const turn& y) {
      return y.task_class < dispatching::first_foreign_class;
    };
    if (std::none_of(turns_.upper_bound(x.at), turns_.end(), is_own))
      return false; // No task of this shard could take the capacity.
    hold_back_or_skip(x, product, *worker);
    return true;
  }
  auto& place = x.ready.at(product);
  auto found = next_waiting(queue, x.at.task_class, product, place);
  if (!found) {
    drop_product(x, product);
    return true;
  }
  // Another class may have an earlier task.
  if (place.after != x.at.after && has_several_classes(product))
    return true;
  if (x.is_private_queue || !defer(queue, x, product, *found, *worker)) {
    pick_one(queue, x, product, *found, worker);
    pick_more(queue, x, product, limit);
  }
  return true;
}

bool dispatcher::is_quick(uint32_t product) const {
  auto& at = shares_.of(product).short_task_ended_at;
  return at && now_ - *at < std::chrono::seconds{1};
}

bool dispatcher::defer(queue_reader& queue, class_state& x, uint32_t product,
                       const queue_position& at, worker_state& worker) {
  auto& own = shares_.of(product);
  // The worker is only prefetching, which is meant for short tasks. A long task
  // would later exceed its product's share. The offer is held back, because
  // short tasks would otherwise hide the worker's free slots from this product.
  if (x.size.is_plain() && x.saved.on != &worker && worker.room.idle.slots == 0
      && own.held.slots > 0 && !is_quick(product)) {
    hold_back(worker, product, x.size);
    return true;
  }
  if (shares_.is_capped(product)) {
    // Leases count against a cap until their ends are durable, even on workers
    // that have stopped reporting.
    if (exceeded_cap(shares_.limits_of(product),
                     queue.leased_by(product) + own.picked, x.size)) {
      hold_back_or_skip(x, product, worker);
      return true;
    }
    renew_hold_back(worker);
  }
  if (x.saved.on != &worker && reserve_for_overtaken(queue, worker, product))
    return true;
  if (!yields_to_larger_task(product, x.size, at))
    return false;
  skip(x, product);
  return true;
}

void dispatcher::pick_one(queue_reader& queue, class_state& x, uint32_t product,
                          const queue_position& at, worker_state* worker) {
  x.ready.at(product).after = at;
  shares_.pick(product, x.charge());
  if (!x.is_private_queue)
    shares_.count_served(product);
  count_picked(x, product, true);
  task_id id{product, at.binding, at.sequence};
  promotions_.picked(id, x.at.task_class, now_);
  auto avoided = queue.failed_on(id);
  if (auto* other = avoided.empty() ? nullptr : best_worker(x, false, avoided))
    worker = other;
  worker = nearest_worker(queue, x, id, worker, avoided);
  reserve(*worker, x.size);
  COPPICE_ASSERT(!in_flight(id));
  flights_.emplace(id, flight{x.at.task_class, at, worker->key});
  if (!bid(x, *worker, id))
    to_lease_.push_back({id, x.at.task_class, worker->key});
}

void dispatcher::pick_more(queue_reader& queue, class_state& x,
                           uint32_t product, size_t limit) {
  if (!shares_.of(product).short_task_ended_at || !x.size.is_plain()
      || !x.pools.empty() || shares_.is_capped(product)
      || has_several_classes(product))
    return;
  auto max_picks
    = std::min(max_picks_per_turn, capacity_.slots / turns_per_cluster);
  for (uint32_t n = 1; n < max_picks && to_lease_.size() < limit; ++n) {
    auto* worker = best_worker(x, false);
    if (!worker || worker->room.idle.slots == 0)
      return;
    auto found
      = next_waiting(queue, x.at.task_class, product, x.ready.at(product));
    if (!found)
      return drop_product(x, product);
    pick_one(queue, x, product, *found, worker);
  }
}

void dispatcher::end_round() {
  left_to_.clear();
  for (auto& [worker, product, size] : std::exchange(round_.left, {})) {
    left_to_.insert(product);
    shares_.settle(product, size, nullptr);
    unlist(*worker);
    worker->left.size = {};
    relist(*worker);
  }
  for (auto& x : std::exchange(round_.skipped, {}))
    add_product(*x.in, x.product, x.after);
  round_.blocked.clear();
  overtaking_product_ = 0;
}

std::vector<dispatcher::pick> dispatcher::pick_all(queue_reader& queue,
                                                   size_t limit) {
  ++rounds_;
  forget_old_demands();
  advance_products(queue);
  reconcile_reservations(queue);
  // During a round, a class only moves backward in `turns_`, so the blocked
  // classes stay in front.
  while (to_lease_.size() < limit) {
    auto next = round_.blocked.empty()
                  ? turns_.begin()
                  : turns_.upper_bound(round_.blocked.back()->at);
    if (next == turns_.end())
      break;
    auto& x = classes_.at(next->task_class);
    auto was = x.at;
    take_turn(x);
    if (x.at != was)
      continue;
    auto savings = reserving_classes_.size();
    if (!serve(queue, x, limit) && !override_reservation(queue, x)) {
      try_to_reserve(queue, x, overtaking_product_);
      round_.blocked.push_back(&x);
    }
    if (reserving_classes_.size() < savings)
      round_.blocked.clear(); // An ended reservation has freed capacity.
  }
  end_round();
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
    workers_to_notify_.insert(x.worker);
  }
  release(x.worker, task_class.size, granted);
  if (granted)
    task_class.stuck = 0;
  shares_.settle(id.product, task_class.charge(),
                 granted ? &x.worker : nullptr);
  count_picked(task_class, id.product, false);
  promotions_.settled(id);
  if (!granted)
    mark_ready(id.product, x.task_class, x.position);
  if (x.moved_to)
    mark_ready(id.product, x.moved_to->first, x.moved_to->second);
  return x.moved_to || !task_class.pools.empty()
         || shares_.is_capped(id.product);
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
  return ready_.size();
}

} // namespace coppice
