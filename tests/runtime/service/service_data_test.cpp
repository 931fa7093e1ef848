// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/deploy_progress.hpp"
#include "runtime/service/service_planner.hpp"
#include "tests/runtime/service/placing_fixture.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/dsl.hpp>

#include <random>

using namespace coppice;
using namespace coppice::test;

namespace {

/// The service db runs on node a, where it has data. Node b is free.
struct fixture : placing_fixture {
  fixture() {
    enter("a");
    add("db");
    data["a"] = true;
    pass(6s);
    enter("b");
    settle();
  }

  proto::ServiceSpec& spec() {
    return *rows[0].mutable_spec();
  }

  bool move(bool afresh) {
    auto places = planner->move(rows[0], now, {}, afresh);
    if (places)
      rows[0].mutable_places()->Assign(places.value().begin(),
                                       places.value().end());
    settle();
    return static_cast<bool>(places);
  }

  static bool has_advice(const std::string& text) {
    return text.find("coppice service move --afresh db/0") != std::string::npos;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(service_data_tests, fixture)

CAF_TEST(an instance with data stays on a drained node until it leaves it) {
  auto epoch = place().epoch();
  drain("a");
  pass(60s);
  CAF_CHECK(place().epoch() == epoch && has_advice(place().warning()));
  CAF_CHECK(!move(false));
  CAF_CHECK(move(true));
  CAF_CHECK(node() == "b" && !place().has_data());
}

CAF_TEST(an instance with data waits for its node) {
  end("a", node_state::down);
  pass(120s);
  CAF_CHECK(node().empty() && has_advice(place().why()));
  CAF_CHECK(move(true));
  CAF_CHECK(node() == "b");
}

CAF_TEST(data that an instance writes while it stops brings it back) {
  data["a"] = false;
  pass(1s);
  drain("a");
  step();
  CAF_CHECK(place().status() == proto::SERVICE_LEAVING);
  data["a"] = true;
  pass(10s);
  CAF_CHECK(node() == "a" && place().status() == proto::SERVICE_READY);
}

CAF_TEST(data that an instance writes while it stops recalls its successor) {
  for (auto has_lost_node : {false, true}) {
    fixture x;
    x.spec().set_overlap(true);
    x.data["a"] = false;
    x.pass(1s);
    x.drain("a");
    for (auto i = 0; i < 100 && x.place().status() == proto::SERVICE_READY;
         ++i) {
      x.pass(500ms);
    }
    CAF_REQUIRE(x.rows[0].places_size() == 2 && x.node() == "a");
    x.data["a"] = true;
    x.poll_all();
    x.step();
    x.data["b"] = true; // The successor, too, writes when it stops.
    if (has_lost_node)
      x.end("a", node_state::down);
    x.pass(120s);
    CAF_CHECK(x.rows[0].places_size() == 1 && x.place().has_data());
    CAF_CHECK(has_lost_node ? x.node().empty() && x.place().last_node() == "a"
                            : x.node() == "a");
  }
}

CAF_TEST(a cache keeps no instance on its node) {
  end("a", node_state::down);
  pass(60s);
  spec().set_data_is_cache(true);
  data["b"] = true;
  settle();
  CAF_CHECK(node() == "b" && !place().has_data());
}

CAF_TEST(an instance that is scaled away returns to its data) {
  spec().set_instances(2);
  data["b"] = true;
  pass(2s);
  spec().set_instances(1);
  pass(2s);
  CAF_CHECK(progress_of(rows[0], rows.data()).state
            == deploy_progress::state_type::done);
  enter("0");
  spec().set_instances(2);
  pass(2s);
  CAF_CHECK(node(0, 1) == "b");
  spec().set_instances(1);
  pass(2s);
  rows[0].set_removed(true);
  pass(3s);
  CAF_CHECK(rows.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(no sequence of events starts an instance without its data) {
  for (auto seed : seeds(50)) {
    std::mt19937_64 random{seed};
    fixture x;
    x.spec().set_overlap(random() % 2 == 0);
    uint64_t incarnation = 1;
    for (auto i = 0; i < 30; ++i) {
      auto is_up = x.alive.contains("a");
      switch (random() % 7) {
        case 0:
          is_up ? x.end("a", node_state::down) : x.enter("a", ++incarnation);
          break;
        case 1:
          is_up ? x.drain("a") : x.enter("a", ++incarnation);
          break;
        case 2:
          x.rows[0].set_stopped(!x.rows[0].stopped());
          break;
        case 3:
          x.reports["a"] = proto::SERVICE_FAILED;
          break;
        case 4:
          x.rows[0].set_revision(x.rows[0].revision() + 1);
          break;
        case 5:
          x.make_planner();
          x.enter("b");
          if (is_up)
            x.enter("a", incarnation);
          break;
        default:
          x.reports.clear();
      }
      for (auto ticks = random() % 100; ticks > 0; --ticks) {
        x.pass(500ms);
        for (const auto& place : x.rows[0].places())
          if (place.node() == "b")
            CAF_FAIL("seed " << seed << " starts it on b");
      }
    }
    x.reports.clear();
    x.rows[0].set_stopped(false);
    x.enter("a", ++incarnation);
    x.pass(70s);
    CAF_CHECK(x.node() == "a" && x.place().status() == proto::SERVICE_READY);
  }
}
