// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/share/move_plan.hpp"

#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

using namespace coppice;

namespace {

/// Workers of the same size, with preemptible attempts.
struct fixture {
  /// Runs a task on the last worker.
  movable& run(uint32_t product, const resources& size = 1) {
    return attempts.emplace_back(
      movable{{{product, 1, ++sequence}, 1}, workers.back(), size});
  }

  /// Runs *n* tasks of *product*.
  void fill(uint32_t product, int n) {
    while (n-- > 0)
      run(product);
  }

  void add_worker() {
    workers.push_back({"w" + std::to_string(workers.size()), 1});
  }

  /// Returns the resources of a worker that no attempt uses.
  resources idle(const worker_key& worker) const {
    auto out = total;
    for (auto& x : attempts)
      if (x.worker == worker)
        out = out.less(x.size);
    return out;
  }

  /// Returns the preemptions that are planned to meet *need*.
  std::vector<planned_preemption> plan(const unmet_demand& need) {
    holdings held;
    for (auto& x : attempts)
      held[x.key.task.product] += x.size;
    shares.set_capacity(total * static_cast<uint32_t>(workers.size()));
    shares.report(workers[0], held);
    std::vector<std::vector<worker_capacity>> groups(1);
    for (auto& x : workers)
      groups[0].push_back({x, idle(x)});
    return choose_preemptions({need}, attempts, shares,
                              [&](auto&) { return groups; });
  }

  /// Returns a gang whose ranks take one slot each.
  static unmet_demand gang(uint32_t product, uint32_t nodes, int priority = 0) {
    return {product, 1, 1, priority, 1, false, "", nodes};
  }

  /// Returns the sequence numbers of the tasks that are preempted for *need*,
  /// concatenated.
  std::string moves(const unmet_demand& need) {
    std::string out;
    for (auto& x : plan(need))
      for (auto& key : x.moves)
        out += std::to_string(key.task.sequence);
    return out;
  }

  resources total{4, 4'000, 1};
  std::vector<worker_key> workers{worker_key{"w", 1}};
  share_book shares;
  std::vector<movable> attempts;
  uint64_t sequence = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(move_plan_tests, fixture)

CAF_TEST(as many move as the share and the need call for) {
  fill(1, 4);
  attempts[0].lost_work_ms = 9;
  CAF_CHECK(moves({2, 1, 1}) == "2");
  CAF_CHECK(moves({2, 1, 1, 0, 16}) == "23");
  attempts[1].is_leaving = true;
  CAF_CHECK(moves({2, 1, 1}).empty());
}

CAF_TEST(within a product only a higher priority moves a task) {
  fill(1, 4);
  attempts[2].priority = -1;
  CAF_CHECK(moves({1, 1, 1, 0, 16}) == "3");
}

CAF_TEST(only those move that have what is lacking) {
  fill(1, 3);
  run(1, {1, 0, 1});
  CAF_CHECK(moves({1, 1, {1, 0, 1}, 5}) == "4");
  CAF_CHECK(moves({1, 1, {1, 0, 2}, 5}).empty());
}

CAF_TEST(a product at its cap can only move its own tasks) {
  limits_by_product limits;
  limits[2].set_max_slots(1);
  shares.set_limits(limits);
  fill(1, 3);
  run(2);
  CAF_CHECK(moves({2, 1, 1}).empty());
  CAF_CHECK(moves({2, 1, 1, 5}) == "4");
}

CAF_TEST(
  the only GPU goes to a product without tasks unless that is preemptible) {
  const resources gpu{1, 0, 1};
  run(1, gpu);
  CAF_CHECK(moves({2, 1, gpu}) == "1");
  CAF_CHECK(moves({2, 1, gpu, 0, 1, true}).empty());
}

CAF_TEST(holding the only GPU costs a product no slots) {
  run(1, {1, 0, 1});
  run(1);
  fill(2, 2);
  CAF_CHECK(moves({2, 1, 1}).empty());
}

CAF_TEST(an idle Python process yields first but not to its own pool) {
  fill(1, 4);
  attempts[2].idle_in_pool = "a";
  CAF_CHECK(moves({2, 1, 1}) == "3");
  CAF_CHECK(moves({1, 1, 1, -9, 1, true, "b"}) == "3");
  CAF_CHECK(moves({1, 1, 1, 0, 1, true, "a"}).empty());
}

CAF_TEST(a gang preempts only if all its ranks fit and no more than it needs) {
  total = 1;
  for (auto lost_work_ms : {9, 5, 0}) {
    run(1).lost_work_ms = lost_work_ms;
    add_worker();
  }
  attempts[2].priority = 7;
  CAF_CHECK(moves(gang(1, 2, 5)) == "2");
  CAF_CHECK(moves(gang(1, 3, 5)) == "21");
  CAF_CHECK(moves(gang(1, 4, 5)).empty());
  attempts[0].is_leaving = true;
  CAF_CHECK(moves(gang(1, 3, 5)) == "2");
}

CAF_TEST(all ranks count towards the share of a gang) {
  total = 2;
  fill(1, 2);
  add_worker();
  fill(1, 2);
  add_worker();
  run(1);
  run(2);
  // 5 slots against 1 become 3 against 3, but not 2 against 4.
  CAF_CHECK(moves(gang(2, 2)) == "13");
  CAF_CHECK(moves(gang(2, 3)).empty());
  attempts.back().key.task.product = 3;
  CAF_CHECK(plan(gang(2, 3)).at(0).moves.size() == 3);
}

CAF_TEST(at a cap a gang preempts its own product on any worker) {
  limits_by_product limits;
  limits[1].set_max_slots(4);
  shares.set_limits(limits);
  fill(1, 4);
  add_worker();
  add_worker();
  CAF_CHECK(moves(gang(1, 2)).empty());
  CAF_CHECK(moves(gang(1, 2, 5)) == "12");
  CAF_CHECK(moves(gang(1, 3, 5)) == "123");
}

CAF_TEST(tasks that never end stop moving each other) {
  total = {12, 12'000};
  for (auto seed : test::seeds(300)) {
    CAF_MESSAGE("seed " << seed);
    std::mt19937 rng{seed};
    auto below = [&](uint32_t n) { return static_cast<uint32_t>(rng() % n); };
    attempts.clear();
    std::vector<unmet_demand> waiting(14);
    for (auto& x : waiting)
      x = {1 + below(3),
           1,
           {1 + below(5), uint64_t{1'000} * below(6)},
           static_cast<int>(below(2)),
           1,
           true};
    auto starts = 0;
    for (size_t i = 0; i < waiting.size() && starts < 200;) {
      auto need = waiting[i++];
      auto found = plan(need);
      if (found.empty())
        continue;
      waiting.erase(waiting.begin()
                    + static_cast<int>(std::exchange(i, 0) - 1));
      for (auto& key : found[0].moves) {
        auto x = std::ranges::find(attempts, key, &movable::key);
        waiting.push_back({key.task.product, 1, x->size, x->priority, 1, true});
        attempts.erase(x);
      }
      CAF_REQUIRE(idle(workers[0]).covers(need.size));
      run(need.product, need.size).priority = need.priority;
      ++starts;
    }
    CAF_REQUIRE(starts < 200);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
