// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that leaves capacity to the tasks of other shards.

#include "runtime/dispatch/dispatcher.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace coppice {

namespace {

/// How long capacity is held back for tasks that do not take it, and how long
/// a demand stays valid at least. Long enough for an election.
constexpr auto demand_timeout = std::chrono::seconds{5};

/// How often an unchanged demand is applied again.
constexpr auto demand_note_interval = std::chrono::milliseconds{250};

/// After held-back capacity went unused, how long the worker holds nothing
/// back.
constexpr auto hold_back_suspension = std::chrono::minutes{1};

constexpr auto max_queues_per_demand = 100;

constexpr uint32_t max_demand_tasks_per_queue = 16;

} // namespace

// -- demands ------------------------------------------------------------------

proto::Demand dispatcher::demand(queue_reader& queue) {
  round_.leases.clear();
  std::map<dispatching::turn, lane*> line;
  for (auto* product : line_.ready_products())
    for (auto& [number, x] : product->ready_lanes)
      if (!x->shape->is_foreign && !x->shape->is_private_queue)
        line[{shares_.rank_of(product->number, x->shape->size),
              (*x->queues.begin())->place_of((*x->queues.begin())->after),
              number}] = x;
  proto::Demand out;
  for (auto& x : std::exchange(clearings_, {}))
    *out.add_clearings() = std::move(x);
  for (auto& [at, in] : line) {
    auto first = first_of(queue, in->queues);
    // At a full cap, the task may still reserve it, or preempt.
    if (auto why = first ? check_quotas(queue, *first) : std::nullopt;
        !first || (why && (why->place || why->is_reserved)))
      continue;
    auto& x = *first->queue;
    auto& item = *out.add_items();
    item.set_product(x.product);
    item.set_task_class(x.task_class);
    item.set_kind(x.shape->kind);
    item.mutable_labels()->Add(x.shape->labels.begin(), x.shape->labels.end());
    *item.mutable_size() = to_room(x.shape->size);
    if (x.shape->nodes > 1)
      item.set_nodes(x.shape->nodes);
    item.set_priority(first->at.priority);
    item.set_binding(first->at.binding);
    item.set_sequence(first->at.sequence);
    item.set_is_quick(is_quick(x.product));
    auto max_count = x.pools.empty() ? max_demand_tasks_per_queue : 1;
    for (dispatching::cursor next = first->at;
         next && next->priority == item.priority() && item.count() < max_count;
         next = next_waiting(queue, x, next))
      item.set_count(item.count() + 1);
    if (out.items_size() == max_queues_per_demand)
      break;
  }
  return out;
}

void dispatcher::hear(const proto::Demand& x) {
  auto& shard = other_shards_[x.group()];
  // A new leader has no demand until workers connect. Meanwhile, its
  // predecessor's demand protects the shares of its products.
  if (x.is_first() && x.items().empty() && x.clearings().empty()) {
    shard.expires_at = std::min(shard.expires_at, now_ + demand_timeout);
    return;
  }
  forget_demand(shard);
  shard.demand = x;
  shard.noted_at = now_;
  shard.expires_at = now_ + std::max<ms>(ms{x.valid_ms()}, demand_timeout);
  for (auto& item : *shard.demand.mutable_items()) {
    auto& number = shard.classes[item.task_class()];
    if (number == 0)
      classes_[number = next_foreign_class_++].shape
        = &shape_of(item.kind(), {item.labels().begin(), item.labels().end()},
                    from_room(item.size()), item.nodes(), x.group());
    item.set_task_class(number);
    note_demand(item);
    // Queue the demand behind this shard's tasks of that product and priority.
    // Otherwise two shards with such tasks would each yield to the other.
    const queue_position last{item.priority(), UINT32_MAX, UINT64_MAX};
    mark_ready(item.product(), number, last);
    // At a cap, all shards must agree on which task is first.
    line_.queue_of(item.product(), number, classes_.at(number)).foreign_first
      = item.binding() == 0
          ? last
          : queue_position{item.priority(), item.binding(), item.sequence()};
  }
  for (auto& clearing : x.clearings())
    protect(clearing);
}

void dispatcher::forget_demand(dispatching::other_shard& x) {
  for (auto& item : x.demand.items()) {
    line_.drop(line_.queue_of(item.product(), item.task_class(),
                              classes_.at(item.task_class())));
    if (wakeups_.yielding.contains(item.product()))
      wakeups_.freed.insert(item.product());
  }
  x.demand.Clear();
}

void dispatcher::review_demands() {
  for (auto& [group, x] : other_shards_) {
    if (now_ >= x.expires_at)
      forget_demand(x);
    if (now_ - x.noted_at < demand_note_interval)
      continue;
    x.noted_at = now_;
    for (auto& item : x.demand.items())
      note_demand(item);
  }
}

void dispatcher::note_demand(const proto::Demand::Item& x) {
  hear_end(x.product(), x.is_quick());
  // With equal fair-share levels, two leaders may each wait for the other.
  if (left_to_.contains(x.product()))
    shares_.count_served(x.product());
}

// -- capacity that is held back -----------------------------------------------

void dispatcher::serve_foreign(const queued_task& task) {
  auto& x = *task.queue->shape;
  // Only its reservation keeps workers for a gang.
  auto* worker = x.nodes > 1 ? nullptr : best_worker(x, x.is_packed());
  // Without a task of this shard in line, nothing could take the capacity.
  if (worker && std::ranges::any_of(line_.turns(), [](auto& y) {
        return !y.second->is_foreign;
      }))
    return hold_back_or_skip(*task.queue->in, *worker);
  round_.blocked.push_back(task);
  if (worker)
    skip(*task.queue->in);
  else
    block(x);
}

void dispatcher::hear_holdings(const worker_key& worker, holdings held) {
  auto grown = shares_.report(worker, std::move(held));
  if (auto i = workers_.find(worker); grown != 0 && i != workers_.end()) {
    overtaking_product_ = grown;
    renew_hold_back(i->second);
  }
}

void dispatcher::renew_hold_back(worker_state& x) const {
  x.left.since = x.left.lapsed_until = now_;
}

void dispatcher::hold_back(worker_state& worker, uint32_t product,
                           const resources& size) {
  unlist(worker);
  worker.left.size += size;
  relist(worker);
  shares_.pick(product, size);
  round_.left.push_back({&worker, product, size});
}

void dispatcher::hold_back_or_skip(lane& x, worker_state& worker) {
  auto product = x.product->number;
  auto& left = worker.left;
  // A prefetching worker can take short tasks from several shards at once.
  if (now_ < left.lapsed_until
      || (worker.room.idle.slots == 0 && is_quick(product)))
    return skip(x);
  if (std::exchange(left.round, rounds_) + 1 < rounds_)
    left.since = now_;
  if (now_ - left.since >= demand_timeout) {
    left.since = left.lapsed_until = now_ + hold_back_suspension;
    return;
  }
  auto size = x.shape->size;
  if (auto n
      = std::min(picks_per_turn(**x.queues.begin()), worker.room.idle.slots);
      n > 1)
    size.slots = n;
  hold_back(worker, product, size);
}

} // namespace coppice
