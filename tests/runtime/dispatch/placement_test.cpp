// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/runtime/dispatch/simulated_placement.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <map>
#include <set>

using namespace coppice;

namespace {

using cluster = test::simulated_placement;

constexpr int64_t minute = 60'000;

void run_until(cluster& x, int64_t ms) {
  while (x.step(ms))
    ;
}

/// Submits so many tasks that some still wait after an hour.
void flood(cluster& x, const resources& size, uint32_t shard) {
  for (auto i = 0; i < 1'000; ++i)
    x.submit({size, minute + int64_t{i % 7} * 9'000, shard});
}

/// Returns whether a task of size *large* starts within ten minutes, although
/// another product has a long queue of tasks of size *small*.
bool starts_despite_flood(const resources& small, const resources& large,
                          uint32_t shard) {
  cluster x{{{8, 8'000, 4}}, 2, 1};
  flood(x, small, 0);
  run_until(x, 5 * minute);
  auto index = x.submit({large, minute, shard, 2});
  x.keep_alive(15 * minute);
  run_until(x, 15 * minute);
  return x.tasks[index].started_ms >= 0;
}

/// Fails if the running tasks exceed the node's *size*, or a whole GPU.
void check_node(const cluster& x, size_t node, const resources& size) {
  resources sum;
  std::map<std::string, uint32_t> devices;
  for (auto& y : x.tasks)
    if (y.is_running && y.node == node) {
      sum += y.size;
      CAF_REQUIRE(y.has.devices.size() == (y.size.milli_gpus + 999) / 1'000);
      for (auto& name : y.has.devices)
        CAF_REQUIRE((devices[name] += std::min(y.size.milli_gpus, whole_gpu))
                    <= whole_gpu);
    }
  CAF_REQUIRE(size.covers(sum));
}

/// Returns the dispatcher's explanation for a waiting task of *size*. The
/// worker w1 is idle but has little memory; the larger w2 has *idle* free.
std::string wait_explanation(const resources& size, const resources& idle) {
  dispatcher x;
  x.define_class(1, "exec", {}, size);
  slot_offer large{resources{8, 16'384, 2}};
  x.offer({"w1", 1}, {"exec"}, {}, resources{8, 2'048});
  x.offer({"w2", 1}, {"exec"}, {}, large.less(large.total.less(idle)));
  return to_string(x.explain(1));
}

} // namespace

CAF_TEST(no node or cap is overbooked and each task that fits them starts) {
  for (auto seed : test::slow_seeds(20)) {
    CAF_MESSAGE("seed " << seed);
    std::mt19937 rng{seed};
    auto below = [&](size_t n) { return static_cast<uint32_t>(rng() % n); };
    std::vector<resources> nodes(1 + below(4));
    for (auto& size : nodes)
      size = {1 + below(8), uint64_t{1'024} << below(4), below(3)};
    auto shards = 1 + below(3);
    cluster x{nodes, shards, seed};
    limits_by_product limits;
    const resources cap{1 + below(8), uint64_t{1'024} << below(4), below(3)};
    limits[1].set_max_slots(cap.slots);
    limits[1].set_max_ram_bytes(cap.ram_mib << 20);
    limits[1].set_max_gpus(cap.whole_gpus());
    limits[2].set_share(1 + below(9));
    x.demand_interval_ms = 1'000;
    x.set_limits(limits);
    x.on_start = [&](auto& y) {
      check_node(x, y.node, nodes[y.node]);
      CAF_REQUIRE(cap.covers(x.held[1]));
    };
    for (auto i = 0; i < 150; ++i) {
      resources size{below(2) == 0 ? 1 : 1 + below(8),
                     uint64_t{below(3)} * (256u << below(5)),
                     below(8) / 5 * below(3)};
      if (size.milli_gpus == 0 && below(4) == 0)
        size.milli_gpus = 125 * (1 + below(7));
      // Some tasks are about as short as the message delay, so that the
      // assignments of different shards collide.
      cluster::task next{size, 1 + below(i % 2 == 0 ? 40 : 3'000),
                         below(shards), 1 + below(3)};
      next.owner = below(3);
      if (next.product == 1)
        next.shard = 0;
      x.after(below(10'000), [&x, next] { x.submit(next); });
    }
    for (auto i = 0; i < 15; ++i) {
      x.after(below(30'000), [&x, n = below(shards)] { x.fail_over(n); });
      x.after(below(30'000),
              [&x, n = below(nodes.size())] { x.restart_node(n); });
    }
    auto is_right = [&](const cluster::task& y) {
      auto fits
        = std::ranges::any_of(nodes, [&](auto& n) { return n.covers(y.size); });
      return (y.started_ms >= 0)
             == (fits && (y.product != 1 || cap.covers(y.size)));
    };
    run_until(x, 35'000);
    while (!std::ranges::all_of(x.tasks, is_right)) {
      CAF_REQUIRE(x.step(6 * minute));
      run_until(x, x.now_ms + 5'000);
    }
  }
}

CAF_TEST(small tasks do not starve a large one of any shard) {
  for (auto shard : {0u, 1u}) {
    CAF_CHECK(starts_despite_flood(1, 8, shard));
    CAF_CHECK(starts_despite_flood({1, 1'000}, {1, 8'000}, shard));
    CAF_CHECK(starts_despite_flood({1, 0, 1}, {1, 0, 4}, shard));
    CAF_CHECK(starts_despite_flood(1, {8, 8'000, 4}, shard));
  }
}

CAF_TEST(large tasks do not starve the small ones of any shard) {
  for (auto shard : {0u, 1u})
    CAF_CHECK(starts_despite_flood({8, 8'000}, 1, shard));
}

CAF_TEST(shards do not assign the same memory) {
  cluster x{{{8, 8'000}, {8, 8'000}}, 3, 1};
  for (uint32_t shard = 0; shard < 3; ++shard)
    flood(x, {1, 3'000}, shard);
  run_until(x, 30 * minute);
  CAF_CHECK_GREATER(x.tasks.size() - x.waiting, 70u);
  CAF_CHECK_EQUAL(x.refusals, 0u);
}

CAF_TEST(a task that waits for a GPU keeps no slot empty) {
  cluster x{{{2, 8'000, 1}}, 1, 1};
  for (auto i = 0; i < 2; ++i)
    x.submit({{1, 4'000, 1}, 60 * minute});
  run_until(x, minute);
  auto index = x.submit({{1, 4'000}, minute});
  run_until(x, 2 * minute);
  CAF_CHECK(x.tasks[index].started_ms >= 0);
}

CAF_TEST(a task that never ends does not hold a large one up) {
  // The first worker has more free memory, but never enough for the large task.
  cluster x{{{4, 8'000}, {4, 8'000}}, 1, 1};
  x.submit({{1, 1'000}, 1'000 * minute});
  run_until(x, 1'000);
  for (auto i = 0; i < 4; ++i)
    x.submit({{1, 2'000}, minute});
  run_until(x, 2'000);
  flood(x, {1, 2'000}, 0);
  run_until(x, 3'000);
  auto index = x.submit({{1, 8'000}, minute, 0, 2});
  run_until(x, 40 * minute);
  CAF_CHECK(x.tasks[index].started_ms >= 0);
}

CAF_TEST(kept room does not block a task that a running one waits for) {
  for (auto shard : {0u, 1u}) {
    cluster x{{{4, 1'000}}, 2, 1};
    x.keep_alive(5 * minute);
    x.submit({{1, 500}, 1'000 * minute});
    run_until(x, 1'000);
    x.submit({{1, 900}, minute, 0, 2});
    run_until(x, 2'000);
    auto child = x.submit({{1, 400}, minute, shard});
    run_until(x, 5 * minute);
    CAF_CHECK(x.tasks[child].started_ms > minute);
  }
}

CAF_TEST(kept room yields to a higher priority of the same product) {
  dispatcher x;
  test::memory_queue queue;
  auto add = [&](const task_id& id, uint32_t mib, int priority) {
    x.define_class(mib, "exec", {}, {1, mib});
    queue.waiting[{id.product, mib}].insert({priority, 1, id.sequence});
    x.mark_ready(id.product, mib);
    return x.pick_all(queue, 10).size();
  };
  x.offer({"w", 1}, {"exec"}, {},
          slot_offer{resources{4, 1'000}}.less({1, 500}));
  CAF_CHECK(add({1, 1, 1}, 900, 0) == 0);
  CAF_CHECK(add({1, 1, 2}, 200, 0) == 0);
  CAF_CHECK(add({2, 1, 3}, 300, 9) == 0);
  CAF_CHECK(add({1, 1, 4}, 400, 1) == 1);
}

CAF_TEST(priority and age decide between sizes) {
  dispatcher x;
  test::memory_queue queue;
  auto add = [&](uint32_t task_class, const queue_position& at) {
    x.define_class(task_class, "exec", {}, {1, uint64_t{100} * task_class});
    queue.waiting[{1, task_class}].insert(at);
    x.mark_ready(1, task_class, at);
  };
  add(2, {0, 1, 1});
  add(1, {0, 1, 2});
  add(3, {5, 1, 3});
  x.offer({"w", 1}, {"exec"}, {}, resources{8, 8'000});
  std::vector<uint64_t> order;
  for (auto& y : x.pick_all(queue, 10))
    order.push_back(y.id.sequence);
  CAF_CHECK((order == std::vector<uint64_t>{3, 1, 2}));
}

CAF_TEST(larger tasks do not starve one that needs the same node) {
  cluster x{{{8, 1'000}, {8, 8'000}}, 1, 1};
  auto index = x.submit({{1, 2'000}, minute});
  flood(x, {1, 8'000}, 0);
  run_until(x, 15 * minute);
  CAF_CHECK(x.tasks[index].started_ms >= 0);
}

CAF_TEST(it says what is lacking and where the most is) {
  CAF_CHECK(wait_explanation({1, 8'192}, {8, 3'072})
            == "it needs 8 GiB; the most that is free is 3 GiB, on w2");
  CAF_CHECK(wait_explanation({2, 8'192, 1}, {8, 9'000})
            == "it needs 2 slots, 8 GiB and 1 GPU; no GPU is free");
  CAF_CHECK(wait_explanation({1, 32'768}, {})
            == "it needs 32 GiB; no node is large enough: the largest has 16 "
               "GiB, on w2 (worker.ram)");
}

CAF_TEST(sizes are rounded up by less than one percent) {
  for (uint64_t mib = 128; mib <= 262'144; mib += 1 + mib / 100) {
    auto booked = ram_to_book(mib << 20);
    CAF_REQUIRE(booked >= mib && booked <= mib + mib / 128);
    CAF_REQUIRE(ram_to_book(booked << 20) == booked);
  }
  constexpr auto above_1_gib = (uint64_t{1} << 30) + 1;
  CAF_CHECK(ram_to_book(0) == 0 && ram_to_book(above_1_gib) == 1'032);
  CAF_CHECK(ram_to_book_before_format_26(above_1_gib) == 1'152);
}

CAF_TEST(parts of GPUs are packed so that whole ones stay free) {
  cluster x{{resources{8, 0, 1}, resources{8, 0, 4}}, 1, 1};
  for (auto part : {750u, 500u, 250u, 250u, 250u}) {
    x.submit({{1, 0, 0, part}, 60 * minute});
    run_until(x, x.now_ms + 1'000);
  }
  auto large = x.submit({{1, 0, 3}, minute});
  auto late = x.submit({{1, 0, 0, 250}, minute});
  run_until(x, x.now_ms + 1'000);
  CAF_CHECK(x.tasks[large].is_running && !x.tasks[late].is_running);
  CAF_CHECK_EQUAL(wait_explanation({1, 0, 1}, {8, 16'384, 0, 750}),
                  "it needs 1 GPU; no GPU is free");
}

CAF_TEST(a stream of parts does not keep a task from its whole GPU) {
  for (auto has_limits : {false, true}) {
    cluster x{{resources{16, 0, 2}}, 1, 1};
    x.keep_alive(30 * minute);
    auto submit_parts = [&](int n) {
      for (auto i = 0; i < n; ++i) {
        cluster::task part{{1, 0, 0, 250}, minute + int64_t{i % 7} * 9'000};
        if (has_limits)
          part.traits.limit = std::chrono::minutes{2};
        x.submit(part);
      }
    };
    submit_parts(8);
    run_until(x, 1'000);
    auto whole = x.submit({{1, 0, 1}, minute});
    submit_parts(500);
    run_until(x, 10 * minute);
    CAF_CHECK(x.tasks[whole].started_ms >= 0);
  }
}

CAF_TEST(the owners of a product take turns at equal priority) {
  enum { on_worker, below_cap, in_pool, many_sizes };
  for (auto limit : {on_worker, below_cap, in_pool, many_sizes}) {
    cluster x{
      {resources{limit == on_worker || limit == many_sizes ? 1u : 8u, 4'096}},
      1,
      1};
    limits_by_product caps;
    if (limit == below_cap)
      caps[1].set_max_slots(1);
    x.set_limits(caps);
    x.keep_alive(15 * minute);
    std::string order;
    x.on_start = [&](auto& y) { order += static_cast<char>(y.owner); };
    auto submit = [&](char owner, uint32_t n, int priority) {
      for (uint32_t i = 0; i < n; ++i) {
        cluster::task next{
          {1, limit == many_sizes ? 100 + i : 0}, minute, 0, 1, priority};
        next.owner = static_cast<unsigned char>(owner);
        if (limit == in_pool)
          next.pools = {{"db", 1}};
        x.submit(next);
      }
    };
    submit('a', 40, 0);
    run_until(x, minute / 2);
    submit('b', 3, 0);
    submit('c', 2, 1);
    submit('d', 1, -1);
    run_until(x, 10 * minute - minute / 2);
    // The first task of 'a' may already have its place.
    CAF_CHECK(order == "accbababaa" || order == "accabababa");
  }
}

CAF_TEST(small tasks of its owner do not use up the turns of a large task) {
  for (auto is_capped : {false, true}) {
    cluster x{{resources{is_capped ? 16u : 4u}}, 1, 1};
    limits_by_product caps;
    if (is_capped)
      caps[1].set_max_slots(4);
    x.set_limits(caps);
    x.keep_alive(30 * minute);
    size_t large = 0;
    for (uint32_t i = 0; i < 1'000; ++i) {
      cluster::task next{i == 10 ? 4u : 1u, int64_t{5 + i % 7} * 9'000};
      next.owner = i % 2;
      next.traits.limit = std::chrono::milliseconds{next.takes_ms + 1'000};
      auto index = x.submit(next);
      large = i == 10 ? index : large;
    }
    run_until(x, 10 * minute);
    CAF_CHECK(x.tasks[large].started_ms >= 0);
  }
}
