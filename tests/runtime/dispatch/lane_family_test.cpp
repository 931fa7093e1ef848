// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests the dispatcher with many tasks that differ only in memory.

#include "tests/runtime/dispatch/dispatcher_fixture.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <random>
#include <vector>

using namespace coppice;
using namespace coppice::test;

namespace {

constexpr uint32_t sizes = 300;

/// The number of a class is its memory in MiB.
struct sizes_fixture : dispatcher_fixture {
  sizes_fixture() {
    for (uint32_t mib = 2; mib <= sizes; ++mib)
      aut.define_class(mib, "exec", {}, {1, mib});
  }

  std::vector<dispatcher::pick> pick_with(const resources& idle) {
    slot_offer offer{total};
    offer.idle = idle;
    offer.free = idle.slots;
    aut.offer(n1, exec, {}, offer);
    auto out = aut.pick_all(queue, 100);
    for (auto& x : out)
      grant(x);
    return out;
  }

  resources total{8, sizes};
};

} // namespace

CAF_TEST(tasks of many sizes all start and a round reads few of them) {
  for (auto seed : seeds(10)) {
    std::mt19937 random{seed};
    sizes_fixture x;
    size_t waiting = 600;
    for (size_t i = 0; i < waiting; ++i)
      x.add(1, static_cast<uint32_t>(2 + random() % (sizes - 1)), 1);
    auto idle = x.total;
    std::vector<uint32_t> running;
    size_t rounds = 0;
    for (; waiting > 0; ++rounds) {
      for (auto& pick : x.pick_with(idle)) {
        CAF_REQUIRE(idle.covers({1, pick.task_class}));
        idle = idle.less({1, pick.task_class});
        running.push_back(pick.task_class);
        --waiting;
      }
      CAF_REQUIRE(!running.empty());
      std::swap(running[random() % running.size()], running.back());
      idle += {1, running.back()};
      running.pop_back();
    }
    CAF_CHECK_LESS(x.queue.reads, 25 * rounds);
  }
}

CAF_TEST(the earliest task that fits starts although many are before it) {
  sizes_fixture x;
  // These fit only on the other worker, which is busy.
  for (uint32_t mib = 200; mib < 250; ++mib)
    x.add(1, mib, 1);
  for (auto mib : {90u, 40u, 80u, 10u, 5u})
    x.add(1, mib, 1);
  x.total = {8, 100};
  slot_offer busy{resources{8, sizes}};
  busy.idle = {};
  busy.free = 0;
  x.aut.offer(x.n2, x.exec, {}, busy);
  std::vector<uint32_t> started;
  for (auto& pick : x.pick_with(x.total))
    started.push_back(pick.task_class);
  CAF_CHECK(started == (std::vector<uint32_t>{90, 10}));
}
