// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/runtime/dispatch/simulated_placement.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <cmath>

using namespace coppice;

namespace {

/// A simulated cluster in which every product always has waiting tasks.
struct saturated_cluster : test::simulated_placement {
  saturated_cluster(const std::vector<resources>& nodes, uint32_t shards,
                    uint32_t seed = 1)
    : simulated_placement(nodes, shards, seed),
      shard_count(shards) {
    on_start = [this](const task& x) {
      last_start[{x.product, x.shard}] = now_ms;
      after(1, [this, x] { submit({x.size, x.takes_ms, x.shard, x.product}); });
    };
  }

  /// Adds a product with *share*, and submits 40 tasks for it.
  void add(const resources& size, int64_t takes_ms, uint32_t share = 1) {
    auto product = ++products;
    limits[product].set_share(share);
    set_limits(limits);
    for (auto i = 0; i < 40; ++i)
      submit({size, takes_ms + takes_ms * (i % 5) / 20, product % shard_count,
              product});
  }

  /// Runs for a while, and returns how many slots each product held on average.
  std::map<uint32_t, double> run_for(int64_t ms) {
    std::map<uint32_t, double> out;
    auto end = now_ms + ms;
    for (auto at = now_ms; at < end; at += 7) {
      while (step(at))
        ;
      for (auto& [product, size] : held)
        out[product] += size.slots * 7.0 / static_cast<double>(ms);
    }
    return out;
  }

  void expect_slots(int64_t ms, const std::vector<double>& wanted) {
    auto found = run_for(ms);
    for (uint32_t i = 0; i < wanted.size(); ++i) {
      CAF_MESSAGE(shard_count << " shards, product " << i + 1 << ": "
                              << found[i + 1]);
      CAF_CHECK(std::abs(found[i + 1] / wanted[i] - 1) < 0.1);
    }
  }

  uint32_t shard_count;
  uint32_t products = 0;
  limits_by_product limits;
  /// When a task last started, by product and shard.
  std::map<std::pair<uint32_t, uint32_t>, int64_t> last_start;
};

/// Floods a random cluster, and requires that all products keep starting tasks.
/// With caps, each product waits in one shard: shards do not take turns at a
/// cap.
void require_no_starvation(uint32_t seed, bool has_caps) {
  CAF_MESSAGE("seed " << seed);
  std::mt19937 rng{seed};
  auto below = [&](uint32_t n) { return static_cast<uint32_t>(rng() % n); };
  const resources node{1 + below(6), 4'000, below(3)};
  saturated_cluster x{std::vector(1 + below(2), node), 1 + below(3), seed};
  for (auto n = 2 + below(4); n > 0; --n) {
    resources size{1 + below(node.slots), uint64_t{1'000} * below(5),
                   below(node.whole_gpus() + 1)};
    auto takes_ms = 500 + below(2'000);
    auto share = 1 + below(50);
    if (has_caps && below(2) == 0)
      x.limits[x.products + 1].set_max_slots(size.slots + below(3));
    x.add(below(2) == 0 ? size : 1, takes_ms, share);
    if (below(2) == 0)
      x.submit({size, takes_ms,
                (has_caps ? x.products : below(x.shard_count)) % x.shard_count,
                x.products});
  }
  while (x.step(90'000))
    ;
  for (auto& y : x.tasks)
    CAF_REQUIRE((x.last_start[{y.product, y.shard}] > 30'000));
}

} // namespace

CAF_TEST(shares hold whatever tasks take and whoever leads) {
  for (auto shards : {1u, 3u}) {
    saturated_cluster x{{8, 8}, shards};
    x.add(1, 500, 2);
    x.add(1, 5'000);
    x.add(1, 20'000);
    x.run_for(25'000);
    for (uint32_t i = 0; i < shards; ++i)
      x.after(int64_t{7'000} * i, [&x, i] { x.fail_over(i); });
    x.expect_slots(40'000, {8, 4, 4});
  }
}

CAF_TEST(long tasks get no more than their share beside a flood of short ones) {
  saturated_cluster x{{8, 8}, 1};
  x.add(1, 2'000, 3);
  x.add(1, 55'000);
  x.run_for(10'000);
  CAF_CHECK(std::abs(x.run_for(120'000)[2] - 4) < 0.1);
}

CAF_TEST(a product that holds more than its share for ever gets a turn) {
  saturated_cluster x{{8}, 1};
  for (auto i = 0; i < 3; ++i)
    x.submit({1, 3'600'000, 0, 2});
  x.add(1, 2'000, 20);
  x.run_for(3'000);
  auto before = x.held[2].slots;
  x.run_for(90'000);
  CAF_CHECK(before > 0 && x.held[2].slots == before + 1);
}

CAF_TEST(each product is measured by what it holds most of) {
  for (auto shards : {1u, 2u}) {
    saturated_cluster x{{{12, 12'000}}, shards};
    x.add({1, 2'000}, 3'000);
    x.add({1, 100}, 3'000);
    x.run_for(10'000);
    x.expect_slots(30'000, {4, 8});
  }
}

CAF_TEST(memory that nobody else waits for costs a product no slots) {
  for (auto shards : {1u, 2u}) {
    saturated_cluster x{{{12, 12'000}}, shards};
    x.add({1, 2'000}, 3'000);
    x.add(1, 1'000);
    x.run_for(10'000);
    x.expect_slots(30'000, {6, 6});
  }
}

CAF_TEST(kept room gives large tasks their share and no more) {
  for (auto shards : {1u, 2u}) {
    saturated_cluster x{{8, 8}, shards};
    x.add(1, 1'000);
    x.run_for(3'000);
    x.add(4, 10'000);
    x.run_for(15'000);
    x.expect_slots(40'000, {8, 8});
  }
}

CAF_TEST(a cap is reached and the rest goes to others) {
  for (auto shards : {1u, 2u}) {
    saturated_cluster x{{8}, shards};
    x.limits[1].set_max_slots(2);
    x.add(1, 1'000, 100);
    x.add(1, 10'000);
    x.run_for(15'000);
    x.expect_slots(30'000, {2, 6});
  }
}

CAF_TEST(no product starves among floods) {
  auto seeds = test::slow_seeds(15);
  // With these, a product waits in two shards and needs a promotion in one.
  if (!test::replays())
    seeds.insert(seeds.end(), {642, 35'576, 2'662'750'181});
  for (auto seed : seeds)
    require_no_starvation(seed, false);
}

CAF_TEST(no product starves among floods with caps) {
  for (auto seed : test::slow_seeds(15))
    require_no_starvation(seed, true);
}

CAF_TEST(small tasks do not starve a large one by using up share or cap) {
  for (auto cap : {2u, 3u, 5u}) {
    // The other products have nothing running whenever they ask to reserve.
    saturated_cluster x{{{5, 4'000}}, 1};
    if (cap < 5)
      x.limits[1].set_max_slots(cap);
    x.add(1, 1'000);
    x.add({3, 2'000}, 2'300);
    x.add({2, 4'000}, 1'700);
    auto large = x.submit({{2, 3'000}, 1'000});
    x.run_for(60'000);
    CAF_CHECK(x.tasks[large].started_ms >= 0);
  }
}

CAF_TEST(reservations do not starve older small tasks of their product) {
  saturated_cluster x{{{1, 4'000}}, 1};
  x.add(1, 1'000);
  auto small = x.submit({1, 1'000, 0, 2});
  x.add({1, 4'000}, 1'000);
  x.run_for(15'000);
  CAF_CHECK(x.tasks[small].started_ms >= 0);
}

CAF_TEST(tasks that are overtaken all the time get only their share) {
  saturated_cluster x{{{16, 8'000, 4}}, 1};
  x.add({1, 0, 1}, 3'000);
  x.add({1, 0, 1}, 3'700);
  // The first product fills the spare slots, so the second is due most GPUs.
  x.submit({1, 1'000});
  x.run_for(10'000);
  auto held = x.run_for(60'000);
  CAF_CHECK(held[1] > 12.5 && held[2] > 2.4);
}

CAF_TEST(a product that waits in several shards gets its share) {
  for (auto others : {0u, 1u, 3u}) {
    saturated_cluster x{{8, 8}, 3};
    for (uint32_t i = 0; i <= others; ++i)
      x.add(1, 1'000);
    for (uint32_t i = 0; i < 80; ++i)
      x.submit({1, 1'000 + i, i % 2 * 2, 1});
    x.run_for(5'000);
    x.expect_slots(20'000, std::vector(others + 1, 16.0 / (others + 1)));
  }
}

CAF_TEST(backlogs keep the slots busy however they are spread over shards) {
  for (auto seed : test::slow_seeds(15)) {
    std::mt19937 rng{seed};
    auto below = [&](uint32_t n) { return static_cast<uint32_t>(rng() % n); };
    auto slots = 1 + below(8);
    auto shards = 2 + below(2);
    auto products = 1 + below(4);
    test::simulated_placement x{{slots, slots}, shards, seed};
    int64_t work_ms = 0;
    for (auto n = 40 * slots; n > 0; --n) {
      x.submit({1, 1'000 + below(2'000), below(shards), 1 + below(products)});
      work_ms += x.tasks.back().takes_ms;
    }
    auto ideal_ms = work_ms / 2 / slots;
    while (x.waiting > 0 && x.step(ideal_ms * 5 / 4))
      ;
    CAF_MESSAGE("seed " << seed << ": " << x.now_ms << " of " << ideal_ms);
    CAF_REQUIRE_EQUAL(x.waiting, 0u);
  }
}
