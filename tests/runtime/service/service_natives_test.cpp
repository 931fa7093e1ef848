// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/deploy_progress.hpp"
#include "runtime/service/service_faults.hpp"
#include "tests/runtime/service/placing_fixture.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;
using namespace std::chrono_literals;

namespace {

struct fixture : test::placing_fixture {
  fixture() {
    add("bank").mutable_spec()->set_form(proto::NATIVE_SERVICE);
    for (auto* name : {"a", "b", "c"}) {
      cards[name].set_has_user_code(true);
      cards[name].add_service_classes("bank");
    }
  }

  void start() {
    settle();
    for (auto* name : {"a", "b", "c"})
      enter(name);
    settle();
  }

  /// Lets the service crash node a.
  void crash(uint64_t call) {
    end("a", node_state::down, down_cause::refused);
    faults["a"] = {fault_of({{"bank", 0}, place().epoch()}, call, "crashed")};
    faults["a"][0].set_incarnation(1);
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(service_natives_tests, fixture)

CAF_TEST(a service starts only where its class is) {
  cards["a"].set_service_classes(0, "other");
  enter("a");
  pass(6s);
  CAF_CHECK(node().empty());
  CAF_CHECK(progress_of(rows[0], rows.data()).state
            == deploy_progress::state_type::failed);
  enter("b");
  settle();
  CAF_CHECK(node() == "b");
}

CAF_TEST(a successor starts only once the fatal request is known) {
  start();
  crash(77);
  pass(3s);
  CAF_CHECK(node() == "a");
  planner->managers = {"a", "b"};
  enter("a", 2);
  step();
  CAF_CHECK(place().why() == "it crashed in a request");
  settle();
  CAF_CHECK(node() == "c");
  CAF_CHECK(planner->hosts.faults(now).at(0).call() == 77);
}

CAF_TEST(a fatal request stays known when its node is regenerated) {
  start();
  faults["a"] = {fault_of({{"bank", 0}, 1}, snapshot_call, "crashed"),
                 fault_of({{"bank", 0}, 1}, 77, "hangs")};
  pass(3s);
  CAF_CHECK(planner->hosts.faults(now).size() == 2);
  faults.clear();
  enter("a", 2);
  pass(3s);
  auto known = planner->hosts.faults(now);
  CAF_CHECK(known.size() == 1 && known.at(0).call() == 77);
}

CAF_TEST(a crashed node that stays away is not awaited for long) {
  start();
  crash(77);
  pass(7s);
  CAF_CHECK(node() == "b");
}

CAF_TEST(a service that crashes at its start cannot cost the quorum) {
  planner->managers = {"a", "b", "c"};
  reports["a"] = proto::SERVICE_STARTING;
  start();
  end("c", node_state::down, down_cause::silent);
  crash(load_call);
  enter("a", 2);
  pass(30s);
  CAF_CHECK(node().empty());
  enter("c", 2);
  settle();
  CAF_CHECK(node() == "b");
}

CAF_TEST(a service returns at once to the node that could load it) {
  enter("c");
  start();
  CAF_REQUIRE(node() == "c");
  reports["a"] = reports["b"] = proto::SERVICE_FAILED;
  drain("c");
  pass(20s);
  CAF_CHECK(node() != "c");
  enter("c");
  settle();
  CAF_CHECK(node() == "c" && place().status() == proto::SERVICE_READY);
}

CAF_TEST_FIXTURE_SCOPE_END()
