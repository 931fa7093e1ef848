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

bool dispatcher::lease_ended(uint32_t product) {
  auto before = full_.size();
  auto i = full_.lower_bound({product, 0});
  while (i != full_.end() && i->first.first == product) {
    add_product(classes_.at(i->first.second), product, i->second);
    i = full_.erase(i);
  }
  return full_.size() < before || shares_.is_capped(product);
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
    lease_ended(product);
}

} // namespace coppice
