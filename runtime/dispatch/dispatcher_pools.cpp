// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// The part of the dispatcher that keeps pools within their limits.

#include "runtime/dispatch/dispatcher.hpp"

namespace coppice {

std::string describe_full(const pool_limit& x) {
  return "the pool '" + x.name + "' is full: it starts when fewer than "
         + std::to_string(x.places) + " tasks of that pool run";
}

bool dispatcher::has_pools(uint32_t task_class) const {
  auto found = classes_.find(task_class);
  return found != classes_.end() && !found->second.pools.empty();
}

std::optional<pool_limit> dispatcher::full_pool(queue_reader& queue,
                                                uint32_t product,
                                                uint32_t task_class) const {
  auto found = classes_.find(task_class);
  if (found == classes_.end())
    return std::nullopt;
  for (auto& pool : found->second.pools) {
    // A task that is leased already may count twice until it is settled.
    auto picked = picked_.find({product, pool.name});
    auto n = picked == picked_.end() ? 0 : picked->second;
    if (queue.leased_in(product, pool.name) + n >= pool.places)
      return pool;
  }
  return std::nullopt;
}

std::optional<uint32_t> dispatcher::next_with_place(queue_reader& queue,
                                                    uint32_t task_class,
                                                    class_state& x) {
  while (!x.ready.empty()) {
    auto product = next_product(x);
    if (x.pools.empty() || !full_pool(queue, product, task_class))
      return product;
    full_[{product, task_class}] = x.ready.at(product).after;
    drop_product(x, product);
  }
  return std::nullopt;
}

void dispatcher::pool_freed(uint32_t product) {
  auto i = full_.lower_bound({product, 0});
  while (i != full_.end() && i->first.first == product) {
    add_product(classes_.at(i->first.second), product, i->second);
    i = full_.erase(i);
  }
}

void dispatcher::count_picked(const class_state& x, uint32_t product,
                              bool picked) {
  for (auto& pool : x.pools) {
    std::pair key{product, pool.name};
    if (picked)
      ++picked_[key];
    else if (--picked_[key] == 0)
      picked_.erase(key);
  }
  if (!picked && !x.pools.empty())
    pool_freed(product);
}

} // namespace coppice
