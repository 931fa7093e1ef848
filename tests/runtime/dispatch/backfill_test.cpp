// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/runtime/dispatch/dispatcher_fixture.hpp"
#include "tests/runtime/dispatch/simulated_placement.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

/// A cluster whose tasks run for exactly their time limits.
struct timed_cluster : test::simulated_placement {
  explicit timed_cluster(const std::vector<resources>& nodes,
                         uint32_t shards = 1)
    : simulated_placement(nodes, shards, 1) {
    demand_interval_ms = 4'000;
  }

  /// Submits a task one second after the last one.
  void add(resources size, std::chrono::milliseconds limit, uint32_t home = 0,
           std::vector<pool_limit> pools = {}, uint32_t nodes = 1) {
    const task x{size, limit.count(),    home,    home + 1,
                 0,    std::move(pools), {limit}, nodes};
    after(last_submit_ms += 1'000, [this, x] { submit(x); });
  }

  /// Returns the minute in which each task has started.
  std::string starts() {
    while (step(3'600'000))
      ;
    std::string out;
    for (auto& x : tasks)
      if (!x.gang)
        out += x.started_ms < 0 ? "never "
                                : std::to_string(x.started_ms / 60'000) + ' ';
    return out;
  }

  int64_t last_submit_ms = 2'000;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(backfill_tests, test::dispatcher_fixture)

CAF_TEST(only short tasks of any shard pass a reservation on a worker) {
  for (auto other : {0u, 1u}) {
    timed_cluster x{{4}, other + 1};
    x.add(2, 10min);
    x.add(4, 5min);
    x.add(2, 11min, other);
    x.add(2, 9min, other);
    CAF_CHECK(x.starts() == "0 10 15 0 ");
  }
}

CAF_TEST(a task may use a reserved node until the last node of a gang is free) {
  for (auto other : {0u, 1u}) {
    timed_cluster x{{4, 4}, other + 1};
    x.add(4, 10min);
    x.add(4, 5min, 0, {}, 2);
    x.add(2, 11min, other);
    x.add(2, 9min, other);
    CAF_CHECK(x.starts() == "0 10 15 0 ");
    CAF_CHECK(x.refusals == 0);
  }
}

CAF_TEST(a gang that needs more nodes than exist reserves none) {
  timed_cluster x{{4, 4}};
  x.add(4, 5min, 0, {}, 3);
  x.add(4, 10min);
  x.add(4, 10min);
  CAF_CHECK(x.starts() == "never 0 0 ");
}

CAF_TEST(only short tasks pass a reservation below a cap) {
  timed_cluster x{{16}};
  limits_by_product limits;
  limits[1].set_max_slots(4);
  x.set_limits(limits);
  x.add(2, 10min);
  x.add(4, 5min);
  x.add(2, 11min);
  x.add(2, 9min);
  CAF_CHECK(x.starts() == "0 10 15 0 ");
}

CAF_TEST(only short tasks pass a reservation in a pool) {
  timed_cluster x{{16}};
  x.add(1, 10min, 0, {{"a", 1}});
  x.add(1, 5min, 0, {{"a", 1}, {"b", 1}});
  x.add(1, 11min, 0, {{"b", 1}});
  x.add(1, 9min, 0, {{"b", 1}});
  CAF_CHECK(x.starts() == "0 10 15 0 ");
}

CAF_TEST(the reservation is on the worker that is free first) {
  timed_cluster x{{4, 4}};
  x.add(2, 30min);
  x.add(3, 10min);
  x.add(4, 5min);
  x.add(2, 40min);
  CAF_CHECK(x.starts() == "0 0 10 0 ");
}

CAF_TEST(packing keeps a whole node free) {
  timed_cluster x{{{8, 0, 4}, {8, 0, 4}}};
  for (auto gpus : {1u, 1u, 1u, 4u})
    x.add({1, 0, gpus}, 10min);
  CAF_CHECK(x.starts() == "0 0 0 0 ");
}

CAF_TEST(tasks in full pools are not read for the tasks of others) {
  for (uint32_t i = 2; i < 1'000; ++i) {
    auto pool = std::to_string(i);
    aut.define_class(i, "exec", {}, 1, {{pool, 1}});
    queue.leased[{1, pool}] = 1;
    add(1, i, 1);
  }
  aut.offer(n1, exec, {}, 100);
  CAF_CHECK(aut.pick_all(queue, 10).empty());
  queue.reads = 0;
  for (auto second = 0s; second < 20s; ++second) {
    aut.set_time(second);
    add(2, 1, 1);
    grant(aut.pick_all(queue, 10).at(0));
  }
  CAF_CHECK_LESS(queue.reads, 100u);
}

CAF_TEST(a reservation moves to a worker that returns from a drain) {
  aut.define_class(2, "exec", {}, 4);
  for (auto& [worker, end] : {std::pair{n1, 10min}, {n2, 1min}}) {
    running_report report;
    report.attempts.push_back({{2, 1, 1}, 3, end});
    aut.hear_running(worker, report, {});
  }
  add(1, 2, 1);
  for (auto& worker : {n1, n2}) {
    aut.offer(worker, exec, {}, slot_offer{4}.less(3));
    CAF_CHECK(aut.pick_all(queue, 9).empty());
    CAF_CHECK(aut.forecast(queue, 1, 2, {0, 1, 1}).node == worker.node);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
