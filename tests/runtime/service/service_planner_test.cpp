// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/service/service_planner.hpp"

#include "tests/runtime/service/placing_fixture.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

CAF_TEST_FIXTURE_SCOPE(service_planner_tests, placing_fixture)

CAF_TEST(services spread over the nodes and stay there) {
  enter("a");
  enter("b");
  add("x");
  add("y");
  add("z", 2);
  settle();
  CAF_CHECK_EQUAL(place(0).status(), proto::SERVICE_READY);
  CAF_CHECK_EQUAL(place(0).address(), "a:80");
  CAF_CHECK(node(0) != node(1));
  CAF_CHECK(node(2, 0) != node(2, 1));
  auto before = commands;
  enter("c");
  pass(60s);
  CAF_CHECK_EQUAL(commands, before);
}

CAF_TEST(only nodes with its labels and that ask are given a service) {
  labels["b"] = {"disk=ssd"};
  enter("a");
  add("x").mutable_spec()->add_labels("disk=ssd");
  settle();
  CAF_CHECK(node().empty());
  learn(entry("b", 1)); // It has registered, but not polled yet.
  settle();
  CAF_CHECK(node().empty());
  pass(6s);
  CAF_CHECK(place().why().find("disk=ssd") != std::string::npos);
  enter("b");
  settle();
  CAF_CHECK_EQUAL(node(), "b");
  CAF_CHECK(place().why().empty());
}

CAF_TEST(what was on a node that is down or left goes elsewhere) {
  enter("a");
  enter("b");
  add("x");
  settle();
  auto epoch = place().epoch();
  end("a", node_state::down, down_cause::refused);
  pass(3s); // A restart of the node might have adopted the instance.
  CAF_CHECK_EQUAL(node(), "b");
  CAF_CHECK(place().epoch() > epoch);
  enter("a", 2);
  end("b", node_state::left);
  settle();
  CAF_CHECK_EQUAL(node(), "a");
  CAF_CHECK_EQUAL(place().incarnation(), 2u);
}

CAF_TEST(a new start of a node has nothing of the one before) {
  enter("a");
  add("x");
  settle();
  auto epoch = place().epoch();
  enter("a", 2);
  settle();
  CAF_CHECK_EQUAL(place().incarnation(), 2u);
  CAF_CHECK(place().epoch() > epoch);
  CAF_CHECK_EQUAL(place().status(), proto::SERVICE_READY);
}

CAF_TEST(an exclusive service waits for the lease of a silent node) {
  enter("a");
  enter("b");
  add("x").mutable_spec()->set_exclusive(true);
  settle();
  pass(30s);
  auto epoch = place().epoch();
  // A refused connection is no proof either: its process may be alive.
  end("a", node_state::down, down_cause::refused);
  pass(limits.lease - 500ms);
  CAF_CHECK_EQUAL(place().epoch(), epoch);
  pass(1s);
  CAF_CHECK_EQUAL(node(), "b");
}

CAF_TEST(an exclusive service does not wait for a node that began anew) {
  enter("a");
  enter("b");
  add("x").mutable_spec()->set_exclusive(true);
  settle();
  auto first = node();
  enter(first, 2);
  settle();
  CAF_CHECK_EQUAL(place().status(), proto::SERVICE_READY);
  CAF_CHECK(node() != first || place().incarnation() == 2);
}

CAF_TEST(a new leader lets the leases of a former one end) {
  enter("a");
  add("x").mutable_spec()->set_exclusive(true);
  settle();
  end("a", node_state::down, down_cause::silent);
  auto down = entry("a", 1);
  down.state = node_state::down;
  make_planner();
  learn(down);
  enter("b");
  pass(limits.lease - 1s);
  CAF_CHECK_EQUAL(node(), "a");
  pass(2s);
  CAF_CHECK_EQUAL(node(), "b");
}

CAF_TEST(a new leader gives nodes time to find it) {
  enter("a");
  enter("b");
  add("x");
  settle();
  auto before = rows[0].SerializeAsString();
  auto row = entry("a", 1);
  make_planner();
  learn(row);
  CAF_CHECK(!step());
  now += 4s;
  CAF_CHECK(!step());
  poll("a");
  settle();
  CAF_CHECK(rows[0].SerializeAsString() == before);
}

CAF_TEST(a healthy node that does not ask for long loses what it has) {
  enter("a");
  enter("b");
  add("x");
  settle();
  alive.erase("a");
  pass(limits.patience - 1s);
  CAF_CHECK_EQUAL(node(), "a");
  pass(2s);
  CAF_CHECK_EQUAL(node(), "b");
}

CAF_TEST(a drained node finishes what it has first) {
  enter("a");
  enter("b");
  add("x");
  settle();
  drain("a");
  auto said = step();
  CAF_REQUIRE(said);
  CAF_CHECK_EQUAL(place().status(), proto::SERVICE_LEAVING);
  CAF_CHECK_EQUAL(node(), "a");
  CAF_CHECK(!step());
  poll("a");
  step();
  CAF_CHECK_EQUAL(node(), "b");
}

CAF_TEST(a drained node keeps what nobody else can have) {
  enter("a");
  add("x");
  settle();
  drain("a");
  pass(5s);
  CAF_CHECK_EQUAL(place().status(), proto::SERVICE_READY);
  enter("b");
  settle();
  CAF_CHECK_EQUAL(node(), "b");
}

CAF_TEST(what only a drained node can have comes back to it) {
  enter("a");
  add("x");
  settle();
  drain("a");
  // The node restarts, and a new leader has not heard of it yet.
  end("a", node_state::down, down_cause::refused);
  make_planner();
  pass(5s);
  CAF_CHECK_EQUAL(node(), "");
  enter("a", 2);
  drain("a");
  settle();
  CAF_CHECK_EQUAL(node(), "a");
  // A service that was never there gets no place on it.
  add("y");
  pass(5s);
  CAF_CHECK_EQUAL(rows.back().places(0).node(), "");
  // It should move to another node, but there is none.
  rows.front().mutable_places(0)->set_revision(0);
  settle();
  CAF_CHECK_EQUAL(node(), "a");
  CAF_CHECK_EQUAL(place().status(), proto::SERVICE_READY);
}

CAF_TEST(what failed on a drained node comes back to it after a pause) {
  enter("a");
  add("x");
  settle();
  drain("a");
  reports["a"] = proto::SERVICE_FAILED;
  poll("a");
  // The node is back before anybody has looked at the failure.
  enter("a", 2);
  drain("a");
  step();
  CAF_CHECK_EQUAL(node(), "");
  reports.clear();
  pass(60s);
  CAF_CHECK_EQUAL(node(), "a");
}

CAF_TEST(a new leader gives nothing back to a drained node before all ask) {
  enter("a");
  add("x");
  settle();
  enter("b");
  drain("a");
  step();
  CAF_CHECK_EQUAL(place().status(), proto::SERVICE_LEAVING);
  make_planner();
  learn(entry("b", 1));
  drain("a");
  poll("a");
  step();
  CAF_CHECK_EQUAL(node(), "");
  poll("b");
  step();
  CAF_CHECK_EQUAL(node(), "b");
}

CAF_TEST(a node that never began has nothing to stop) {
  enter("a");
  enter("b");
  add("x");
  step();
  drain("a");
  step();
  CAF_CHECK_EQUAL(place().status(), proto::SERVICE_LEAVING);
  proto::ServicesRequest x;
  x.set_node("a");
  x.set_incarnation(1);
  x.set_known(version - 1);
  planner->hosts.heard(x, now);
  CAF_CHECK(!step()); // The node does not know the change yet.
  x.set_known(version);
  planner->hosts.heard(x, now);
  step();
  CAF_CHECK_EQUAL(node(), "b");
}

CAF_TEST(what fails is tried again elsewhere and ever more slowly) {
  enter("a");
  enter("b");
  add("x");
  reports["a"] = proto::SERVICE_FAILED;
  step();
  poll("a");
  step();
  CAF_CHECK_EQUAL(place().status(), proto::SERVICE_FAILED);
  CAF_CHECK(!step());
  now += 900ms;
  CAF_CHECK(!step());
  now += 100ms;
  poll_all();
  step();
  CAF_MESSAGE(
    "a process may have files on its node, so it gets a second chance");
  CAF_CHECK_EQUAL(node(), "a");
  pass(4s);
  CAF_CHECK_EQUAL(node(), "b");
  reports["b"] = proto::SERVICE_FAILED;
  commands = 0;
  pass(120s);
  // Two commands for each attempt. Pauses: 4, 8, 16, 32 and 60 seconds.
  CAF_CHECK(commands >= 8 && commands <= 16);
}

CAF_TEST(what stops in order has not failed and comes back at once) {
  enter("a");
  add("x");
  settle();
  for (auto i = 0; i < 3; ++i) {
    auto epoch = place().epoch();
    reports["a"] = proto::SERVICE_STOPPED;
    poll("a");
    step();
    CAF_CHECK(place().epoch() > epoch);
    CAF_CHECK_EQUAL(node(), "a");
    reports.clear();
    settle();
  }
}

CAF_TEST(who has a place to go does not wait for one where it has failed) {
  enter("a");
  add("x");
  reports["a"] = proto::SERVICE_FAILED;
  step();
  poll("a");
  step();
  CAF_CHECK_EQUAL(place().status(), proto::SERVICE_FAILED);
  reports.clear();
  enter("b");
  enter("a", 2);
  settle();
  CAF_CHECK_EQUAL(node(), "b");
  auto moved = planner->move(rows[0], now);
  CAF_REQUIRE(moved);
  *rows[0].mutable_places(0) = moved.value()[0];
  settle();
  CAF_CHECK_EQUAL(node(), "b");
  CAF_CHECK_EQUAL(place().status(), proto::SERVICE_READY);
}

CAF_TEST(a new leader does not start at once what has failed) {
  enter("a");
  add("x");
  settle();
  reports["a"] = proto::SERVICE_FAILED;
  poll_all();
  step();
  CAF_CHECK_EQUAL(rows[0].places(0).status(), proto::SERVICE_FAILED);
  auto epoch = rows[0].places(0).epoch();
  make_planner();
  enter("a");
  CAF_CHECK(!step());
  reports.clear();
  pass(2s);
  CAF_CHECK(rows[0].places(0).epoch() > epoch);
}

CAF_TEST(what a node says of another epoch does not count) {
  enter("a");
  add("x");
  settle();
  proto::ServicesRequest x;
  x.set_node("a");
  x.set_incarnation(1);
  auto& report = *x.add_reports();
  report.set_service("x");
  report.set_epoch(place().epoch() - 1);
  report.set_status(proto::SERVICE_FAILED);
  planner->hosts.heard(x, now);
  CAF_CHECK(!step());
  report.set_epoch(place().epoch());
  x.set_incarnation(0);
  planner->hosts.heard(x, now);
  CAF_CHECK(!step());
}

CAF_TEST(nothing is written that has not changed) {
  enter("a");
  add("x");
  settle();
  auto before = commands;
  pass(30s);
  CAF_CHECK_EQUAL(commands, before);
}

CAF_TEST(a new spec restarts one instance after the other) {
  enter("a");
  enter("b");
  enter("c");
  add("x", 3);
  settle();
  auto epochs = rows[0].places(0).epoch();
  rows[0].set_revision(2);
  size_t least = 3;
  for (auto i = 0; i < 50; ++i) {
    step();
    auto ready = std::count_if(
      rows[0].places().begin(), rows[0].places().end(),
      [](auto& x) { return x.status() == proto::SERVICE_READY; });
    least = std::min(least, static_cast<size_t>(ready));
    poll_all();
  }
  CAF_CHECK_EQUAL(least, 2u);
  for (auto& x : rows[0].places()) {
    CAF_CHECK_EQUAL(x.revision(), 2u);
    CAF_CHECK_EQUAL(x.status(), proto::SERVICE_READY);
    CAF_CHECK(x.epoch() > epochs);
  }
}

CAF_TEST(people move a service if there is a place for it) {
  enter("a");
  add("x");
  settle();
  CAF_CHECK(!planner->move(rows[0], now));
  enter("b");
  auto moved = planner->move(rows[0], now);
  CAF_REQUIRE(moved);
  for (auto& x : moved.value())
    *rows[0].mutable_places(0) = x;
  settle();
  CAF_CHECK_EQUAL(node(), "b");
  CAF_CHECK_EQUAL(place().status(), proto::SERVICE_READY);
}

CAF_TEST(fewer instances are those with the lowest numbers) {
  enter("a");
  add("x", 3);
  settle();
  CAF_CHECK_EQUAL(rows[0].places_size(), 3);
  rows[0].mutable_spec()->set_instances(1);
  settle();
  CAF_CHECK_EQUAL(rows[0].places_size(), 1);
  CAF_CHECK_EQUAL(place().instance(), 0u);
}

CAF_TEST(a removed service is stopped first and then its journal goes) {
  cards["a"].add_service_classes("x");
  enter("a");
  auto& row = add("x");
  row.mutable_spec()->set_form(proto::NATIVE_SERVICE);
  row.set_shard(3);
  settle();
  rows[0].set_removed(true);
  step();
  CAF_CHECK_EQUAL(place().status(), proto::SERVICE_LEAVING);
  poll("a");
  step();
  CAF_CHECK_EQUAL(rows[0].places_size(), 0);
  auto said = step();
  CAF_REQUIRE(said);
  CAF_CHECK(said->kind == step_kind::drop);
  CAF_CHECK_EQUAL(said->number, 1u);
  CAF_CHECK_EQUAL(said->shard, 3u);
  dropped.insert("x");
  step();
  CAF_CHECK(rows.empty());
}

CAF_TEST(a busy service does not hold up the others) {
  enter("a");
  add("x");
  add("y");
  auto said = planner->next(rows, {}, {"x"}, now);
  CAF_REQUIRE(said);
  CAF_CHECK_EQUAL(said->service, "y");
}

CAF_TEST(whatever happens to nodes all services run in the end) {
  for (uint32_t seed = 1; seed <= 30; ++seed) {
    placing_fixture x;
    std::minstd_rand rng{seed};
    auto below = [&](uint32_t n) { return static_cast<uint32_t>(rng() % n); };
    std::map<std::string, uint64_t> last;
    for (auto i = 0u; i < 4; ++i)
      x.add("s" + std::to_string(i), 1 + below(3))
        .mutable_spec()
        ->set_exclusive(below(3) == 0);
    for (auto i = 0; i < 200; ++i) {
      auto name = "n" + std::to_string(below(4));
      if (x.alive.count(name) == 0)
        x.enter(name, ++last[name]);
      else if (below(6) == 0)
        x.end(name, below(3) == 0 ? node_state::left : node_state::down,
              down_cause::silent);
      else if (below(3) == 0)
        x.reports[name] = static_cast<proto::ServiceStatus>(below(7));
      else
        x.reports.erase(name);
      x.pass(std::chrono::milliseconds{500 * below(5)});
    }
    x.reports.clear();
    for (auto i = 0; i < 4; ++i)
      x.enter("n" + std::to_string(i), ++last["n" + std::to_string(i)]);
    x.pass(120s);
    for (auto& row : x.rows) {
      CAF_CHECK_EQUAL(row.places_size(),
                      static_cast<int>(row.spec().instances()));
      for (auto& place : row.places())
        CAF_CHECK_EQUAL(place.status(), proto::SERVICE_READY);
    }
  }
}

CAF_TEST(a service that gateways cannot reach is not ready and moves) {
  auto say = [this](const std::string& gateway, bool misses) {
    proto::ServicesRequest x;
    x.set_gateway(gateway);
    if (misses)
      (*x.mutable_unreached())["a"] = 1;
    planner->reach.heard(x, now);
  };
  enter("a");
  add("web");
  pass(6s);
  say("g", true);
  say("h", false);
  pass(6s);
  CAF_CHECK_EQUAL(
    place().why(),
    "node a takes requests at a:80, which gateway g cannot reach");
  say("h", true);
  pass(3s);
  CAF_CHECK(place().status() == proto::SERVICE_READY);
  pass(3s);
  CAF_CHECK(place().status() == proto::SERVICE_UNHEALTHY);
  enter("b");
  settle();
  CAF_CHECK(node() == "b" && place().status() == proto::SERVICE_READY);
}

CAF_TEST_FIXTURE_SCOPE_END()
