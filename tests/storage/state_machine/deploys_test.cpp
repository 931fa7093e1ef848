// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "tests/storage/state_machine/deploy_world.hpp"
#include "tests/support/seeds.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

struct fixture : deploy_world {
  fixture() {
    boot("a");
    boot("b");
  }

  /// Waits for the deploy, and returns whether it succeeded.
  bool succeeds() {
    auto progress = wait();
    text = progress.text;
    return progress.state == deploy_progress::state_type::done;
  }

  /// Applies *spec*, and returns whether its deploy succeeds.
  bool deploys(const proto::ServiceSpec& spec) {
    CAF_REQUIRE(!apply(spec).has_error());
    return succeeds();
  }

  /// Deploys *spec* as the starting point, and resets the measurements.
  void begin_with(const proto::ServiceSpec& spec) {
    CAF_REQUIRE(deploys(spec));
    min_serving = serving().size();
    starts.clear();
  }

  /// Returns the names of the instances' nodes, concatenated in instance order.
  std::string instance_nodes() const {
    std::map<uint32_t, std::string> all;
    auto x = row();
    for (auto& place : x.places())
      all[place.instance()] += place.node();
    std::string out;
    for (auto& [instance, node] : all)
      out += node;
    return out;
  }

  bool has_event(const std::string& beginning) const {
    return events().find(beginning) != std::string::npos;
  }

  /// The last line of `--wait`.
  std::string text;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(deploys_tests, fixture)

CAF_TEST(each instance must prove a revision before the next is replaced) {
  begin_with(web("v1", 3));
  auto before = instance_nodes();
  apply(web("v2", 3));
  pass(10s);
  CAF_CHECK(programs() == "v1 v1 v2");
  pass(5s);
  CAF_CHECK(programs() == "v1 v2 v2");
  CAF_CHECK(succeeds());
  CAF_CHECK_EQUAL(text, "revision 2 runs, 3 of 3 ready");
  CAF_CHECK(programs() == "v2 v2 v2");
  CAF_CHECK(instance_nodes() == before);
  CAF_CHECK_EQUAL(min_serving, 2u);
  CAF_CHECK(row().previous().spec().command(0) == "v1");
  CAF_CHECK(has_event("service-deployed: service web runs revision 2"));
}

CAF_TEST(a revision that fails costs one start of one instance) {
  begin_with(web("v1", 3));
  auto before = instance_nodes();
  for (std::string program : {"broken", "crashes", "sick"}) {
    CAF_CHECK(!deploys(web(program, 3)));
    CAF_CHECK(text.find("returns to revision 1") != std::string::npos);
    pass(2s);
    CAF_CHECK(programs() == "v1 v1 v1");
    CAF_CHECK_EQUAL(starts[program], 1);
  }
  CAF_CHECK(instance_nodes() == before);
  CAF_CHECK_EQUAL(min_serving, 2u);
  CAF_CHECK(row().failed().revision() == 4);
  CAF_CHECK(has_event("service-failed: service web/0 failed on node a: exit"));
  CAF_CHECK(
    has_event("service-deploy-failed: service web returns to revision"));
  apply(web("v1", 3));
  CAF_CHECK(!row().has_failed());
  CAF_CHECK(row().revision() == 1);
}

CAF_TEST(what restarts during a trial runs the last good revision) {
  begin_with(web("v1", 3));
  apply(web("v2", 3));
  pass(2s);
  crash(2);
  elect();
  pass(4s);
  CAF_CHECK(programs() == "v1 v1 v2");
  CAF_CHECK(succeeds());
}

CAF_TEST(an instance that fails after its proof still ends the deploy) {
  begin_with(web("v1", 3));
  apply(web("v2", 3));
  pass(15s);
  crash(0);
  CAF_CHECK(!succeeds());
  pass(5s);
  CAF_CHECK(programs() == "v1 v1 v1");
}

CAF_TEST(an instance that turns unhealthy after its proof holds up the rest) {
  begin_with(web("v1", 2, true));
  CAF_CHECK(!deploys(web("tires", 2, true)));
  pass(5s);
  CAF_CHECK(programs() == "v1 v1");
  CAF_CHECK_EQUAL(min_serving, 1u);
}

CAF_TEST(with sticky clients the proof begins when the old instance leaves) {
  auto x = web("v1", 1, true);
  x.set_sticky(true);
  begin_with(x);
  x.set_command(0, "v2");
  apply(x);
  pass(15s);
  CAF_CHECK(programs() == "v2");
  crash(0);
  CAF_CHECK(!succeeds());
  pass(2s);
  CAF_CHECK(programs() == "v1");
}

CAF_TEST(a successor that fails is replaced while the old one is leaving) {
  begin_with(web("v1", 1, true));
  auto& processes = nodes[instance_nodes()].processes;
  processes.begin()->second.is_busy = true;
  renew(0, proto::RENEW_IN_TURN);
  pass(5s);
  processes.rbegin()->second.program = "broken";
  pass(4s);
  CAF_CHECK(programs() == "v1 v1");
  CAF_CHECK(serving().contains(0));
}

CAF_TEST(a deploy keeps its last good revision through a stop) {
  auto x = web("v1");
  x.set_is_public(true);
  begin_with(x);
  apply(web("crashes"));
  pass(2s);
  change([](auto& y) { y.set_stopped(true); });
  CAF_CHECK(succeeds());
  change([](auto& y) { y.set_stopped(false); });
  CAF_CHECK(!succeeds());
  pass(2s);
  CAF_CHECK(programs() == "v1");
  CAF_CHECK(!row().spec().is_public());
}

CAF_TEST(a move of one instance fails with its successor) {
  begin_with(web("v1", 2, true));
  missing.insert("v1");
  auto places = planner->move(row(), now, 1).value();
  CAF_CHECK(places[0].revision() == 1 && places[1].revision() == 0);
  change([&](auto& x) {
    x.set_based_on(row().changed());
    x.mutable_placed()->mutable_places()->Add(places.begin(), places.end());
  });
  CAF_CHECK(!succeeds());
  missing.clear();
  pass(10s);
  CAF_CHECK(instance_nodes() == "aa");
  CAF_CHECK_EQUAL(min_serving, 2u);
}

CAF_TEST(a first revision that fails is reported and repaired at once) {
  CAF_CHECK(!deploys(web("crashes", 2)));
  CAF_CHECK_EQUAL(text, "revision 1 failed: exit code 1");
  apply(web("broken", 2));
  pass(40s);
  CAF_CHECK_LESS(starts["broken"], 14);
  apply(web("v3", 2));
  pass(1500ms);
  CAF_CHECK(serving().size() == 2);
}

CAF_TEST(with overlap every instance serves through every deploy) {
  begin_with(web("v1", 2, true));
  auto before = instance_nodes();
  for (std::string program : {"broken", "crashes", "sick"})
    CAF_CHECK(!deploys(web(program, 2, true)));
  pass(2s);
  CAF_CHECK_EQUAL(starts["v1"], 0);
  CAF_CHECK(deploys(web("v2", 2, true)));
  renew(0, proto::RENEW_IN_TURN);
  renew(1, proto::RENEW_IN_TURN);
  pass(500ms);
  CAF_CHECK(programs() == "v2 v2 v2");
  pass(10s);
  CAF_CHECK_EQUAL(starts["v2"], 4);
  CAF_CHECK(instance_nodes() == before);
  CAF_CHECK_EQUAL(min_serving, 2u);
}

CAF_TEST(an instance stays if its successor fails) {
  begin_with(web("v1", 1, true));
  missing.insert("v1");
  renew(0, proto::RENEW_IN_TURN);
  pass(30s);
  CAF_CHECK_EQUAL(starts["v1"], 1);
  CAF_CHECK(row().places(0).renewal() == proto::NO_RENEWAL);
  CAF_CHECK_EQUAL(min_serving, 1u);
}

CAF_TEST(an instance at its limit does not wait for the others) {
  begin_with(web("v1", 2));
  missing.insert("v1");
  crash(1);
  pass(1s);
  renew(0, proto::RENEW_IN_TURN);
  pass(10s);
  CAF_CHECK(serving().contains(0));
  renew(0, proto::RENEW_AT_ONCE);
  pass(1s);
  CAF_CHECK(!serving().contains(0));
}

CAF_TEST(settings that need no restart begin no deploy) {
  begin_with(web("v1", 1));
  auto x = web("v1", 2, true);
  x.set_is_public(true);
  CAF_CHECK(deploys(x));
  CAF_CHECK_EQUAL(starts["v1"], 1);
  CAF_CHECK(row().previous().revision() == 1);
}

CAF_TEST(instances that a revision adds never start with the old one) {
  begin_with(web("v1", 1));
  CAF_CHECK(deploys(web("v2", 3)));
  CAF_CHECK_EQUAL(starts["v1"], 0);
  CAF_CHECK_EQUAL(min_serving, 1u);
}

CAF_TEST(a rollback during a deploy replaces only what was replaced) {
  begin_with(web("v1", 3));
  apply(web("v2", 3));
  pass(5s);
  CAF_CHECK(deploys(row().deploy().good().spec()));
  CAF_CHECK_EQUAL(starts["v1"], 1);
}

CAF_TEST(a repeated restart restarts once) {
  begin_with(web("v1", 2));
  for (auto i = 0; i < 2; ++i)
    CAF_CHECK(!change([](auto& x) { x.set_restarted(1); }).has_error());
  CAF_CHECK(succeeds());
  CAF_CHECK(change([](auto& x) { x.set_restarted(1); }).has_error());
  CAF_CHECK_EQUAL(starts["v1"], 2);
  CAF_CHECK(!row().has_previous());
}

CAF_TEST(a stopped service starts where it was and with its newest spec) {
  boot("c");
  begin_with(web("v1", 2));
  auto before = instance_nodes();
  change([](auto& x) { x.set_stopped(true); });
  CAF_CHECK(succeeds());
  apply(web("v2", 2));
  pass(30s);
  CAF_CHECK(programs().empty());
  change([](auto& x) { x.set_stopped(false); });
  CAF_CHECK(succeeds());
  CAF_CHECK_EQUAL(starts["v1"], 0);
  CAF_CHECK(instance_nodes() == before);
  CAF_CHECK(row().previous().revision() == 1);
}

CAF_TEST(a revision that no node can run leaves the old one alone) {
  begin_with(web("v1"));
  auto x = web("v2");
  x.add_labels("gpu=yes");
  apply(x);
  pass(20s);
  CAF_CHECK(row().places(0).warning().starts_with("revision 2 waits: no"));
  CAF_CHECK_EQUAL(min_serving, 1u);
  crash(0);
  pass(5s);
  CAF_CHECK(programs() == "v1");
}

CAF_TEST(a host belongs to one service) {
  auto x = web("v1");
  x.add_hosts("app.example.org");
  CAF_CHECK(!apply(x).has_error());
  x.set_name("other");
  CAF_CHECK(apply(x).error().message().ends_with("belongs to service web"));
}

CAF_TEST(whatever happens the last good spec runs in the end) {
  for (auto seed : slow_seeds(100)) {
    fixture x;
    std::minstd_rand rng{seed};
    auto below = [&](uint32_t n) { return static_cast<uint32_t>(rng() % n); };
    const std::string all[] = {"v1", "v2", "v3", "broken", "crashes"};
    x.begin_with(web("v1", 2));
    for (auto i = 0; i < 40; ++i) {
      auto what = below(8);
      auto spec = web(all[below(5)], 1 + below(3), below(2) == 0);
      spec.set_sticky(below(3) == 0);
      if (what < 3)
        x.apply(spec);
      else if (what == 3)
        x.boot(below(2) == 0 ? "a" : "b");
      else if (what == 4)
        x.elect();
      else if (what == 5)
        x.crash(below(3));
      else
        x.renew(below(3), static_cast<proto::ServiceRenewal>(1 + below(2)));
      x.pass(250ms * below(30));
    }
    x.pass(120s);
    auto row = x.row();
    auto& program = row.spec().command(0);
    std::string wanted = program;
    for (auto i = 1u; i < row.spec().instances(); ++i)
      wanted += ' ' + program;
    auto is_fine = program.starts_with('v') && !row.has_deploy()
                   && x.programs() == wanted
                   && x.serving().size() == row.spec().instances();
    if (!is_fine)
      CAF_FAIL("seed " << seed << ": " << row.ShortDebugString());
  }
}

CAF_TEST_FIXTURE_SCOPE_END()
