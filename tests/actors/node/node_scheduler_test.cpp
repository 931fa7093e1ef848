// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/node/node_scheduler.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/test/unit_test.hpp>

#include <chrono>
#include <latch>

using namespace std::chrono_literals;

namespace {

struct config : caf::actor_system_config {
  config() {
    set("scheduler.max-threads", 4);
    coppice::use_node_scheduler(*this);
  }
};

/// Runs actors on real threads, so a lost wake-up makes the test hang.
struct fixture {
  int next() {
    auto got = 0;
    self->receive([&](int x) { got = x; });
    return got;
  }

  std::latch all_threads_running{4};
  config cfg;
  caf::actor_system sys{cfg};
  caf::scoped_actor self{sys};
};

/// Forwards each number to *to*, increased by one.
caf::behavior relay(caf::event_based_actor* self, const caf::actor& to) {
  return {[=](int x) { self->send(to, x + 1); }};
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(node_scheduler_tests, fixture)

CAF_TEST(a timer overtakes later ones) {
  self->delayed_send(self, 1h, -1);
  for (auto i = 0; i < 200; ++i) {
    self->delayed_send(self, i * 1us, i);
    CAF_CHECK(next() == i);
  }
}

CAF_TEST(messages pass through a line of actors in order) {
  caf::actor first{self};
  for (auto i = 0; i < 10; ++i)
    first = sys.spawn(relay, first);
  for (auto round = 0; round < 1'000; ++round) {
    for (auto i = 0; i <= round % 5; ++i)
      self->send(first, i);
    for (auto i = 0; i <= round % 5; ++i)
      CAF_REQUIRE(next() == i + 10);
  }
}

CAF_TEST(all threads work when there is enough to do) {
  auto meet = [this](caf::event_based_actor* x, const caf::actor& to) {
    all_threads_running.arrive_and_wait();
    x->send(to, 1);
  };
  for (auto i = 0; i < 4; ++i)
    sys.spawn(meet, caf::actor{self});
  CAF_CHECK(next() + next() + next() + next() == 4);
}

CAF_TEST(timers that are due together all arrive) {
  for (auto round = 0; round < 100; ++round) {
    auto due = self->clock().now() + 1ms;
    for (auto i = 0; i < 3; ++i)
      self->scheduled_send(sys.spawn(relay, caf::actor{self}), due, i);
    CAF_REQUIRE(next() + next() + next() == 6);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
