// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/health/regeneration/phase_clock.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture {
  fixture() {
    all.resize(1);
    all[0].set_number(5);
    all[0].set_node("n1");
    all[0].set_phase(proto::DRAIN);
    nodes.resize(1);
    nodes[0].start = {"n1", 1};
  }

  phase_time after(std::chrono::milliseconds x) {
    now += x;
    clock.update(all, nodes, now);
    return clock.look(5);
  }

  std::vector<proto::RegenerationRow> all;
  std::vector<node_entry> nodes;
  phase_clock::time_point now{1h};
  phase_clock clock;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(phase_clock_tests, fixture)

CAF_TEST(a phase lasts from when it was seen first) {
  // The wall clock of an earlier leader does not matter.
  all[0].add_steps()->set_at_ms(1);
  CAF_CHECK(after(0s).in_phase == 0s);
  CAF_CHECK(after(2s).in_phase == 2s);
  all[0].set_phase(proto::CAPTURE);
  CAF_CHECK(after(1s).in_phase == 0s);
  CAF_CHECK(after(3s).in_phase == 3s);
  CAF_CHECK(clock.look(6).in_phase == 0s);
}

CAF_TEST(a node is down from when it was seen so) {
  after(0s);
  nodes[0].state = node_state::down;
  CAF_CHECK(after(5s).down == 0s);
  CAF_CHECK(after(1s).down == 1s);
  nodes[0].state = node_state::healthy;
  CAF_CHECK(after(1s).down == 0s);
  CAF_CHECK(clock.look(5).in_phase == 7s);
}

CAF_TEST(what has ended is forgotten) {
  after(0s);
  all[0].set_outcome(proto::REGENERATED);
  CAF_CHECK(after(2s).in_phase == 0s);
}

CAF_TEST_FIXTURE_SCOPE_END()
