// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/runtime/health/regeneration/planner_fixture.hpp"

using namespace coppice;
using namespace coppice::test;

CAF_TEST_FIXTURE_SCOPE(instance_limits_tests, wear::fixture)

CAF_TEST(a limit that an instance began below holds in a cooldown) {
  add_node("w1", false);
  remember("w1", "web", proto::REGENERATED, 1'000'000);
  CAF_CHECK(regeneration_intervals(full(100), 7) == "0 5 10 20 40 60 60 ");
  CAF_CHECK_EQUAL(all.back().cause(), proto::LIMIT);
}

CAF_TEST(an instance that starts above its limit rests longer each time) {
  add_node("w1", false);
  CAF_CHECK(regeneration_intervals(full(2'000), 4) == "0 600 1200 2400 ");
}

CAF_TEST(an instance that hangs after each start rests longer each time) {
  add_node("w1", false);
  proto::Vital x;
  x.set_name("silence");
  x.set_value(31);
  x.set_limit(30);
  x.set_worn(true);
  CAF_CHECK(regeneration_intervals(x, 10)
            == "0 5 40 50 70 110 190 350 630 630 ");
  CAF_CHECK_EQUAL(all.back().reason(), "it has not answered for 31s");
}

CAF_TEST(a memory_limit that is too low is no reason to regenerate a node) {
  add_node("w1", false);
  *remember("w1", "web", proto::NOT_CURED, 999'000).add_evidence()
    = full(2'000);
  measure(full(2'000));
  CAF_CHECK(wears().empty());
}

CAF_TEST(a late report of an epoch that was replaced begins nothing) {
  add_node("w1", false);
  measure(full(100));
  auto& past = remember("w1", "web", proto::REGENERATED, 0);
  past.set_epoch(1);
  past.set_successor(2);
  CAF_CHECK(wears().empty());
}

CAF_TEST(memory that grows again and again must show that it does not stop) {
  add_node("w1", false);
  CAF_CHECK(regeneration_intervals(growing(), 3) == "0 600 never");
  auto near = growing();
  near.set_value(910);
  near.set_left_s(9 * 3'600);
  all.back().set_ended_ms(0);
  CAF_CHECK(regeneration_intervals(near, 1) == "0 ");
  CAF_CHECK(regeneration_intervals(growing(), 9).ends_with("600 600 never"));
  CAF_CHECK_EQUAL(all.size(), 11u);
}

CAF_TEST(memory may fill the heap of a process that has a gauge for it) {
  add_node("w1", false);
  measure(growing());
  auto& gauge = *reports.back().mutable_instances(0)->add_vitals() = growing();
  gauge.set_name("heap");
  gauge.set_unit("B");
  gauge.set_is_gauge(true);
  auto x = wears();
  CAF_REQUIRE_EQUAL(x.size(), 1u);
  CAF_CHECK_EQUAL(x[0].evidence_size(), 1);
  gauge.set_worn(false);
  CAF_CHECK(wears().empty());
}

CAF_TEST_FIXTURE_SCOPE_END()
