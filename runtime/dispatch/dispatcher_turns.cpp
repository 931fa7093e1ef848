// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that keeps products and classes in order.

#include "runtime/dispatch/dispatcher.hpp"
#include "runtime/invariant.hpp"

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

void set_rank(dispatching::class_state& x, const share_book::rank& now) {
  auto node = x.order.extract(std::exchange(x.ready.at(now.product).rank, now));
  node.value() = now;
  x.order.insert(std::move(node));
}

} // namespace

void dispatcher::mark_ready(uint32_t product, uint32_t task_class,
                            const std::optional<queue_position>& arrived) {
  auto i = classes_.find(task_class);
  if (i == classes_.end())
    return;
  auto& x = i->second;
  if (arrived)
    promotions_.arrived(product, {*arrived, task_class}, now_);
  auto before = arrived ? std::optional{just_before(*arrived)} : std::nullopt;
  // The cursor only moves back: positions after it will be read anyway.
  auto turn_back = [&](std::optional<queue_position>& after) {
    if (!before || (after && *before < *after))
      after = before;
  };
  if (auto full = full_.find({product, task_class}); full != full_.end()) {
    turn_back(full->second);
  } else if (auto known = x.ready.find(product); known != x.ready.end()) {
    turn_back(known->second.after);
    if (x.at.rank.product == product && known->second.after < x.at.after)
      take_turn(x);
  } else {
    add_product(x, product, before);
  }
}

void dispatcher::add_product(class_state& x, uint32_t product,
                             const std::optional<queue_position>& after) {
  auto& place = x.ready[product];
  place.after = after;
  place.rank = rank_in(x, product);
  x.order.insert(place.rank);
  ready_.emplace(product, x.at.task_class);
  if (x.ready.size() == 1)
    for (auto* what : x.matching)
      ++what->ready_classes;
  take_turn(x);
  turns_.insert(x.at);
}

uint32_t dispatcher::next_product(class_state& x) {
  COPPICE_ASSERT(!x.order.empty() && x.order.size() == x.ready.size());
  for (;;) {
    auto now = rank_in(x, x.order.begin()->product);
    if (now == *x.order.begin())
      return now.product;
    set_rank(x, now);
  }
}

void dispatcher::take_turn(class_state& x) {
  auto& first = x.ready.at(next_product(x));
  if (turn now{first.rank, first.after, x.at.task_class}; now != x.at) {
    turns_.erase(std::exchange(x.at, now));
    turns_.insert(x.at);
  }
}

void dispatcher::drop_product(class_state& x, uint32_t product) {
  auto place = x.ready.find(product);
  COPPICE_ASSERT(place != x.ready.end());
  x.order.erase(place->second.rank);
  ready_.erase({product, x.at.task_class});
  x.ready.erase(place);
  if (!x.ready.empty())
    return;
  turns_.erase(x.at);
  end_reservation(x);
  x.stuck = 0;
  for (auto* what : x.matching) {
    COPPICE_ASSERT(what->ready_classes > 0);
    --what->ready_classes;
  }
}

void dispatcher::skip(class_state& x, uint32_t product) {
  round_.skipped.push_back({&x, product, x.ready.at(product).after});
  drop_product(x, product);
}

bool dispatcher::set_aside(queue_reader& queue, class_state& x,
                           uint32_t product) {
  if (!x.pools.empty() && full_pool(queue, product, x.at.task_class)) {
    full_[{product, x.at.task_class}] = x.ready.at(product).after;
    drop_product(x, product);
    return true;
  }
  if (!x.is_private_queue && !shares_.allows(product, x.size))
    wait_for_cap(queue, x, product);
  else if (!waits_for_store(queue, x, product))
    return false;
  skip(x, product);
  return true;
}

bool dispatcher::lacks_only_resources(queue_reader& queue, class_state& x,
                                      uint32_t product) {
  return !x.is_private_queue && !x.matching.empty()
         && x.too_large_at != capacity_version_
         && !exceeded_cap(shares_.limits_of(product), {}, x.size)
         && !full_pool(queue, product, x.at.task_class)
         && !waits_for_store(queue, x, product);
}

void dispatcher::advance_products(queue_reader& queue) {
  shares_.set_capacity(capacity_);
  for (auto product : shares_.take_advanced()) {
    if (auto first = promotion_candidate(queue, product))
      promotions_.observe(queue, shares_.rank_of(product), *first);
    else
      promotions_.reset(product);
    auto i = ready_.lower_bound({product, 0});
    for (; i != ready_.end() && i->first == product; ++i) {
      auto& x = classes_.at(i->second);
      set_rank(x, rank_in(x, product));
      take_turn(x);
    }
  }
}

share_book::rank dispatcher::rank_in(const class_state& x,
                                     uint32_t product) const {
  auto promoted = promoted_rank(x, product);
  return promoted ? *promoted : shares_.rank_of(product);
}

std::optional<share_book::rank>
dispatcher::promoted_rank(const class_state& x, uint32_t product) const {
  auto found = promotions_.of(product);
  // The cursor passes a cancelled task, and the next one must not inherit this.
  if (!found || found->task.task_class != x.at.task_class
      || x.ready.at(product).after >= found->task.at)
    return std::nullopt;
  return found->rank;
}

std::optional<promotion_book::waiting_task>
dispatcher::promotion_candidate(queue_reader& queue, uint32_t product) {
  std::optional<promotion_book::waiting_task> first;
  auto has_several = has_several_classes(product);
  auto i = ready_.lower_bound({product, 0});
  for (; i != ready_.end() && i->first == product; ++i) {
    auto& x = classes_.at(i->second);
    if (x.size.is_plain() && !has_several)
      continue;
    auto& place = x.ready.at(product);
    if ((first && place.after >= first->at)
        || !lacks_only_resources(queue, x, product))
      continue;
    if (x.is_foreign())
      return std::nullopt; // Foreign classes come last in `ready_`.
    auto at = next_waiting(queue, i->second, product, place);
    if (at && (!first || *at < first->at))
      first = {*at, i->second};
  }
  return first;
}

bool dispatcher::has_several_classes(uint32_t product) const {
  auto i = ready_.lower_bound({product, 0});
  return i != ready_.end() && ++i != ready_.end() && i->first == product;
}

std::optional<queue_position>
dispatcher::next_waiting(queue_reader& queue, uint32_t task_class,
                         uint32_t product, ready_product& x) {
  while (auto found = queue.first_after(product, task_class, x.after)) {
    auto picked = flights_.find({product, found->binding, found->sequence});
    if (picked == flights_.end()) {
      x.after = just_before(*found);
      return found;
    }
    if (auto& y = picked->second;
        y.task_class != task_class || y.position != *found)
      y.moved_to = {task_class, *found};
    x.after = found;
  }
  return std::nullopt;
}

std::optional<std::pair<uint32_t, queue_position>>
dispatcher::peek(queue_reader& queue, class_state& x) {
  while (!x.ready.empty()) {
    auto product = next_product(x);
    if (set_aside(queue, x, product))
      continue;
    auto& place = x.ready.at(product);
    if (auto found = next_waiting(queue, x.at.task_class, product, place))
      return std::pair{product, *found};
    drop_product(x, product);
  }
  return std::nullopt;
}

} // namespace coppice
