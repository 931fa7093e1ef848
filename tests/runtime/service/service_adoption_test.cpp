// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/runtime/service/placing_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::placing_fixture {
  fixture() {
    room.set_gpus(1);
    enter("a");
    enter("b");
  }

  proto::ServiceSpec& start() {
    add("x");
    settle();
    return *rows[0].mutable_spec();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(service_adoption_tests, fixture)

CAF_TEST(a daemon keeps its epoch through a crash of its node) {
  start().set_without_port(true);
  auto epoch = place().epoch();
  end("a", node_state::down, down_cause::refused);
  pass(30s);
  CAF_CHECK(node() == "a" && place().status() == proto::SERVICE_STARTING);
  adopts = true;
  enter("a", 2);
  settle();
  CAF_CHECK(place().epoch() == epoch && place().incarnation() == 2
            && place().status() == proto::SERVICE_READY);
  end("a", node_state::down, down_cause::silent);
  pass(37s);
  CAF_CHECK(node() == "b");
}

CAF_TEST(one that is not adopted starts again where it was) {
  start().set_without_port(true);
  auto epoch = place().epoch();
  enter("a", 2);
  settle();
  CAF_CHECK(node() == "a" && place().epoch() > epoch);
  end("a", node_state::left);
  settle();
  CAF_CHECK(node() == "b");
}

CAF_TEST(requests wait only briefly for an adoption) {
  start();
  end("a", node_state::down, down_cause::refused);
  pass(1'500ms);
  CAF_CHECK(node() == "a");
  pass(1'500ms);
  CAF_CHECK(node() == "b");
}

CAF_TEST(an exclusive service is never adopted) {
  add("x").mutable_spec()->set_exclusive(true);
  settle();
  CAF_CHECK(!place().is_adoptable());
}

CAF_TEST(instances get only room that no other has) {
  auto& spec = *add("x", 3).mutable_spec();
  spec.mutable_resources()->set_gpus(1);
  spec.set_overlap(true);
  pass(10s);
  CAF_CHECK(node(0, 0) != node(0, 1) && node(0, 2).empty());
  CAF_CHECK(place(0, 2).why().find("room for 1 GPU") != std::string::npos);
  spec.set_instances(2);
  rows[0].set_revision(2);
  for (auto i = 0; i < 20; ++i) {
    pass(500ms);
    CAF_CHECK(rows[0].places_size() == 2 && node(0, 0) != node(0, 1));
  }
  CAF_CHECK(place(0, 0).revision() == 2 && place(0, 1).revision() == 2);
}

CAF_TEST_FIXTURE_SCOPE_END()
