// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/share/shard_loads.hpp"

#include "runtime/group_name.hpp"

#include <algorithm>
#include <map>

namespace coppice {

namespace {

constexpr size_t max_suggested_moves = 5;

/// A move must take this many tasks off the busiest shard, and a tenth of them.
constexpr uint64_t min_relieved_tasks = 1'000;

uint64_t tasks_in(const proto::Shard::Load& x) {
  return x.running() + x.waiting() + x.ended();
}

struct shard_load {
  uint32_t number = 0;
  uint64_t tasks = 0;
  /// The products that have not been moved.
  std::vector<const proto::Shard::Load*> products{};
};

} // namespace

void add_shard_loads(const proto::ProductsReply& products,
                     const proto::CountsReply& counts,
                     proto::ShardsReply& out) {
  std::map<std::string, proto::Shard::Load> loads;
  for (auto& x : counts.items()) {
    auto& to = loads[x.product()];
    to.set_running(to.running() + x.running());
    to.set_waiting(to.waiting() + x.waiting());
    to.set_ended(to.ended() + x.succeeded() + x.failed() + x.cancelled());
  }
  std::map<std::string, std::vector<proto::Shard::Load>> by_group;
  for (auto& x : products.products())
    if (!x.shards().empty())
      by_group[shard_group(*x.shards().rbegin())]
        .emplace_back(loads[x.name()])
        .set_product(x.name());
  for (auto& shard : *out.mutable_shards()) {
    auto& xs = by_group[shard.group()];
    std::ranges::stable_sort(xs, std::ranges::greater{}, tasks_in);
    shard.mutable_products()->Assign(xs.begin(), xs.end());
  }
}

std::vector<product_move> suggest_moves(const proto::ShardsReply& x) {
  std::vector<shard_load> shards;
  for (auto& shard : x.shards())
    if (auto number = shard_of_group(shard.group())) {
      auto& to = shards.emplace_back(shard_load{*number});
      for (auto& product : shard.products()) {
        to.tasks += tasks_in(product);
        to.products.push_back(&product);
      }
    }
  std::vector<product_move> out;
  while (!shards.empty() && out.size() < max_suggested_moves) {
    auto& from = *std::ranges::max_element(shards, {}, &shard_load::tasks);
    auto& to = *std::ranges::min_element(shards, {}, &shard_load::tasks);
    auto peak_after = [&](const proto::Shard::Load* y) {
      return std::max(from.tasks - tasks_in(*y), to.tasks + tasks_in(*y));
    };
    auto best = std::ranges::min_element(from.products, {}, peak_after);
    if (best == from.products.end()
        || peak_after(*best) + std::max(min_relieved_tasks, from.tasks / 10)
             > from.tasks)
      break;
    out.push_back({(*best)->product(), to.number});
    from.tasks -= tasks_in(**best);
    to.tasks += tasks_in(**best);
    from.products.erase(best);
  }
  return out;
}

} // namespace coppice
