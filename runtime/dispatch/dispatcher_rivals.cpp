// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that leaves capacity to the tasks of other shards.

#include "runtime/dispatch/dispatcher.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace coppice {

namespace {

/// How long the demand of another shard stays valid, and how long capacity is
/// held back for tasks that do not take it. Long enough for a leader election.
constexpr auto demand_timeout = std::chrono::seconds{5};

/// After held-back capacity went unused, how long the worker holds nothing
/// back.
constexpr auto hold_back_suspension = std::chrono::minutes{1};

constexpr auto max_queues_per_demand = 100;

constexpr uint32_t max_demand_tasks_per_queue = 16;

} // namespace

// -- demands ------------------------------------------------------------------

proto::Demand dispatcher::demand(queue_reader& queue) {
  std::vector<turn> line;
  for (auto [product, number] : ready_)
    if (auto& x = classes_.at(number); !x.is_foreign() && !x.is_private_queue
                                       && !x.matching.empty()
                                       && x.too_large_at != capacity_version_)
      line.push_back(
        {shares_.rank_of(product), x.ready.at(product).after, number});
  std::sort(line.begin(), line.end());
  proto::Demand out;
  for (auto& x : std::exchange(clearings_, {}))
    *out.add_clearings() = std::move(x);
  for (auto& [rank, after, number] : line) {
    auto& x = classes_.at(number);
    ready_product place{after, rank};
    auto next = next_waiting(queue, number, rank.product, place);
    if (!next || yields_to_larger_task(rank.product, x.size, *next)
        || full_pool(queue, rank.product, number)
        || waits_for_store(queue, x, rank.product))
      continue;
    auto& item = *out.add_items();
    item.set_product(rank.product);
    item.set_task_class(number);
    item.set_kind(x.kind);
    item.mutable_labels()->Add(x.labels.begin(), x.labels.end());
    *item.mutable_size() = to_room(x.size);
    item.set_priority(next->priority);
    item.set_is_quick(is_quick(rank.product));
    auto max_count = x.pools.empty() ? max_demand_tasks_per_queue : 1;
    while (next && next->priority == item.priority()
           && item.count() < max_count) {
      item.set_count(item.count() + 1);
      place.after = next;
      next = next_waiting(queue, number, rank.product, place);
    }
    if (out.items_size() == max_queues_per_demand)
      break;
  }
  return out;
}

void dispatcher::hear(const proto::Demand& x) {
  auto& shard = other_shards_[x.group()];
  forget_demand(shard);
  shard.demand = x;
  shard.heard_at = now_;
  for (auto& item : *shard.demand.mutable_items()) {
    auto& number = shard.classes[item.task_class()];
    if (number == 0)
      define_class(number = next_foreign_class_++, item.kind(),
                   {item.labels().begin(), item.labels().end()},
                   from_room(item.size()));
    item.set_task_class(number);
    hear_end(item.product(), item.is_quick());
    // With equal fair-share levels, two leaders may each wait for the other.
    if (left_to_.contains(item.product()))
      shares_.count_served(item.product());
    // Queue the demand behind this shard's tasks of that product and priority.
    // Otherwise two shards with such tasks would each yield to the other.
    mark_ready(item.product(), number,
               queue_position{item.priority(), UINT32_MAX, UINT64_MAX});
  }
  for (auto& clearing : x.clearings())
    protect(clearing);
}

void dispatcher::forget_demand(dispatching::other_shard& x) {
  for (auto& item : x.demand.items())
    if (ready_.contains({item.product(), item.task_class()}))
      drop_product(classes_.at(item.task_class()), item.product());
  x.demand.Clear();
}

void dispatcher::forget_old_demands() {
  for (auto& [group, x] : other_shards_)
    if (now_ - x.heard_at >= demand_timeout)
      forget_demand(x);
}

// -- capacity that is held back -----------------------------------------------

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

void dispatcher::hold_back_or_skip(class_state& x, uint32_t product,
                                   worker_state& worker) {
  auto& left = worker.left;
  // A prefetching worker can take short tasks from several shards at once.
  if (now_ < left.lapsed_until
      || (worker.room.idle.slots == 0 && is_quick(product)))
    return skip(x, product);
  if (std::exchange(left.round, rounds_) + 1 < rounds_)
    left.since = now_;
  if (now_ - left.since >= demand_timeout)
    left.since = left.lapsed_until = now_ + hold_back_suspension;
  else
    hold_back(worker, product, x.size);
}

} // namespace coppice
