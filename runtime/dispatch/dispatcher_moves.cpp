// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that preempts attempts.

#include "runtime/dispatch/dispatcher.hpp"

#include <algorithm>
#include <utility>

namespace coppice {

namespace {

/// How long capacity freed by preemption stays protected, unless the next plan
/// renews the protection.
constexpr auto preemption_plan_lifetime = std::chrono::seconds{3};

} // namespace

std::vector<attempt_key>
dispatcher::evict_fillers(std::vector<movable>& attempts) const {
  std::set<task_id> due;
  for (auto& [key, x] : reserved_workers_)
    for (auto& id : fillers_to_preempt(x->future, x->news.line))
      due.insert(id);
  std::vector<attempt_key> out;
  for (auto& x : attempts)
    if (due.contains(x.key.task) && !std::exchange(x.is_leaving, true))
      out.push_back(x.key);
  return out;
}

std::vector<unmet_demand> dispatcher::unmet_demands(queue_reader& queue) {
  auto all = demand(queue);
  for (auto& [group, shard] : other_shards_)
    all.MergeFrom(shard.demand);
  std::vector<unmet_demand> out;
  for (auto& item : all.items()) {
    auto& x = *classes_.at(item.task_class()).shape;
    if (x.matching.empty()
        || (x.nodes == 1 && best_worker(x, false)
            && shares_.allows(item.product(), x.size)))
      continue;
    out.push_back({item.product(), item.task_class(), x.size, item.priority(),
                   item.count(), x.is_preemptible, "", x.nodes});
    if (!x.is_foreign)
      out.back().python_pool = queue.python_pool_of(
        {item.product(), item.binding(), item.sequence()});
  }
  return out;
}

std::optional<resources> dispatcher::capacity_for(const unmet_demand& x,
                                                  const worker_state& w) const {
  auto& shape = *classes_.at(x.task_class).shape;
  // A worker may take no tasks, for example because its disk is failing.
  if ((w.offered.free == 0 && w.offered.idle.slots > 0)
      || (shape.is_foreign && now_ < w.left.lapsed_until))
    return std::nullopt;
  auto out = w.unused.idle;
  for (auto& [what, start, spare, fits_at] : w.plan) {
    // Stop at the task's own reservation. Different gangs often have one size.
    if (what.size == x.size && what.product == x.product
        && (what.stamp == 0 ? x.nodes == 1
                            : x.nodes > 1 && what.priority == x.priority
                                && what.number == shape.reservation))
      break;
    if (what.product == x.product && what.priority < x.priority)
      continue;
    // What fillers leave belongs to the reservation.
    if (what.admits_fillers
        && std::ranges::any_of(w.future.attempts, &running_attempt::fills_gap))
      return std::nullopt;
    out = out.at_most(spare);
  }
  return out;
}

std::vector<std::vector<worker_capacity>>
dispatcher::workers_for(const unmet_demand& x) {
  auto all = sites_for(*classes_.at(x.task_class).shape, {}, SIZE_MAX);
  std::vector<std::vector<worker_capacity>> out;
  for (auto& group :
       x.nodes > 1 ? by_network(all) : std::array{all, worker_list{}}) {
    out.emplace_back();
    for (auto* w : group)
      if (auto free = capacity_for(x, *w))
        out.back().push_back({w->key, *free});
  }
  return out;
}

std::vector<attempt_key> dispatcher::make_room(queue_reader& queue,
                                               std::vector<movable> attempts) {
  auto out = evict_fillers(attempts);
  std::set<worker_key> clearing;
  for (auto& x : attempts)
    if (x.is_leaving)
      clearing.insert(x.worker);
  auto is_clearing = [&](const worker_key& x) { return clearing.contains(x); };
  for (auto& x :
       choose_preemptions(unmet_demands(queue), attempts, shares_,
                          [this](auto& y) { return workers_for(y); })) {
    auto& wanted = *classes_.at(x.task_class).shape;
    // Does the task wait for any attempt to stop? At a cap, that can be
    // anywhere.
    if (x.moves.empty() && std::ranges::none_of(x.workers, is_clearing)
        && shares_.allows(x.product, wanted.charge()))
      continue;
    for (auto& worker : x.workers) {
      protect(wanted, workers_.at(worker));
      auto& y = clearings_.emplace_back();
      y.set_node(worker.node);
      y.set_incarnation(worker.incarnation);
      y.set_product(x.product);
      *y.mutable_size() = to_room(wanted.size);
      y.set_nodes(wanted.nodes);
    }
    for (auto& key : x.moves)
      if (key.task.product != x.product) {
        // The preempted product must not take the freed capacity back.
        shares_.count_served(key.task.product);
        promotions_.reset(key.task.product);
      }
    out.insert(out.end(), x.moves.begin(), x.moves.end());
  }
  return out;
}

void dispatcher::protect(const task_shape& wanted, worker_state& worker) {
  if (is_preempted_for_other(wanted, worker))
    return;
  for (auto& x : std::vector{worker.news.line})
    if (x.number != 0 && x.number != wanted.reservation)
      end_reservation(reservations_.at(x.number));
  // A large task may need several attempts to stop, which end one by one.
  worker.preempted_for = wanted.is_plain() ? nullptr : &wanted;
  worker.rests_until = now_ + preemption_plan_lifetime;
}

void dispatcher::protect(const proto::Demand::Clearing& x) {
  auto worker = workers_.find({x.node(), x.incarnation()});
  auto* product = line_.find(x.product());
  if (worker == workers_.end() || !product)
    return;
  for (auto& [number, y] : product->ready_lanes)
    if (y->shape->size == from_room(x.size())
        && y->shape->nodes == std::max(x.nodes(), 1u)
        && may_reserve_on(*y->shape, worker->second))
      return protect(*y->shape, worker->second);
}

bool dispatcher::is_preempted_for_other(const task_shape& x,
                                        const worker_state& worker) const {
  return now_ < worker.rests_until && worker.preempted_for
         && worker.preempted_for != &x && !worker.preempted_for->lanes.empty();
}

} // namespace coppice
