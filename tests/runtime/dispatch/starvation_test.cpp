// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/runtime/dispatch/simulated_placement.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

/// A random cluster with endless arrivals: each task that starts is submitted
/// again.
class flooded_cluster {
public:
  using task = test::simulated_placement::task;

  flooded_cluster(uint32_t seed, bool has_gangs)
    : rng_(seed),
      has_gangs_(has_gangs),
      nodes_(make_nodes()),
      shards_(1 + below(3)),
      cluster_(nodes_, shards_, seed) {
    cluster_.demand_interval_ms = 1'000;
    cluster_.on_start = [this](const task& x) {
      check_pools(x);
      cluster_.after(1, [this, x] {
        cluster_.submit({x.size, x.takes_ms, x.shard, x.product, x.priority,
                         x.pools, x.traits, x.nodes});
      });
    };
    for (auto product = 1 + below(4); product > 0; --product)
      add_product(product);
    cluster_.set_limits(limits_);
  }

  /// Returns whether all tasks that wait after a warm-up, and have the highest
  /// priority of their product, start within an hour.
  bool serves_all() {
    run_for(20'000);
    for (size_t i = 0, n = cluster_.tasks.size(); i < n; ++i)
      while (is_due(cluster_.tasks[i])) {
        if (until_ms_ > 3'600'000) {
          auto& x = cluster_.tasks[i];
          CAF_MESSAGE("task " << i << " of product " << x.product
                              << " starves: " << to_string(x.size));
          return false;
        }
        run_for(5'000);
      }
    return true;
  }

private:
  uint32_t below(size_t n) {
    return static_cast<uint32_t>(rng_() % n);
  }

  std::vector<resources> make_nodes() {
    std::vector<resources> out((has_gangs_ ? 2 : 1) + below(3));
    for (auto& x : out)
      x = {1 + below(6), 4'000, below(3)};
    return out;
  }

  task make_task(uint32_t product) {
    auto node = nodes_[below(nodes_.size())];
    task out{1, 2'000 + below(6'000), product % shards_, product,
             static_cast<int>(below(2))};
    if (below(3) > 0)
      out.size = {1 + below(node.slots), uint64_t{1'000} * below(5),
                  below(node.whole_gpus() + 1)};
    for (auto* name : {"db", "licence"})
      if (below(3) == 0)
        out.pools.push_back({name, 1 + below(3)});
    // Only one shard at a time runs a product's tasks with pools.
    if (out.pools.empty() && below(3) == 0)
      out.shard = below(shards_);
    if (below(2) == 0)
      out.traits.limit = std::chrono::milliseconds{out.takes_ms << below(6)};
    if (has_gangs_ && below(2) == 0)
      out.nodes = 1 + below(std::ranges::count_if(nodes_, [&](auto& x) {
                    return x.covers(out.size);
                  }));
    return out;
  }

  void add_product(uint32_t product) {
    uint32_t max_slots = 0;
    for (auto streams = 1 + below(4); streams > 0; --streams) {
      auto x = make_task(product);
      max_slots = std::max(max_slots, x.size.slots * x.nodes);
      top_priority_[product] = std::max(top_priority_[product], x.priority);
      for (auto n = 1 + below(3); n > 0; --n, x.takes_ms -= 170)
        cluster_.after(below(10'000), [this, x] { cluster_.submit(x); });
    }
    limits_[product].set_share(1 + below(20));
    if (below(3) == 0)
      limits_[product].set_max_slots(max_slots + below(3));
  }

  /// Tasks that are leased together may start in any order, so only the
  /// highest limit of a pool is certain to hold.
  void check_pools(const task& x) const {
    for (auto& pool : x.pools) {
      uint32_t running = 0;
      uint32_t limit = 0;
      for (auto& y : cluster_.tasks)
        if (y.is_running && y.product == x.product)
          for (auto& other : y.pools)
            if (other.name == pool.name) {
              ++running;
              limit = std::max(limit, other.places);
            }
      CAF_REQUIRE(running <= limit);
    }
  }

  bool is_due(const task& x) const {
    return !x.gang && (x.started_ms < 0 || x.missing_ranks > 0)
           && x.priority == top_priority_.at(x.product);
  }

  void run_for(int64_t ms) {
    for (until_ms_ += ms; cluster_.step(until_ms_);)
      ;
  }

  std::mt19937 rng_;
  bool has_gangs_;
  std::vector<resources> nodes_;
  uint32_t shards_;
  test::simulated_placement cluster_;
  limits_by_product limits_;
  std::map<uint32_t, int> top_priority_;
  int64_t until_ms_ = 0;
};

} // namespace

CAF_TEST(each task with the highest priority of its product starts in the end) {
  auto seeds = test::slow_seeds(100);
  // With these, a product's priorities could keep a reservation for ever.
  if (!test::replays())
    seeds.insert(seeds.end(), {175, 3'457});
  for (auto seed : seeds) {
    CAF_MESSAGE("seed " << seed);
    CAF_CHECK(flooded_cluster(seed, false).serves_all());
  }
}

CAF_TEST(gangs of several shards neither starve nor deadlock) {
  for (auto seed : test::slow_seeds(60)) {
    CAF_MESSAGE("seed " << seed);
    CAF_CHECK(flooded_cluster(seed, true).serves_all());
  }
}
