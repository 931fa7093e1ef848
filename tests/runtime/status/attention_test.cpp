// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "runtime/status/attention.hpp"

#include <caf/test/unit_test.hpp>

using namespace coppice;

namespace {

/// Returns a healthy cluster with three managers and a worker.
cluster_look healthy() {
  cluster_look x;
  x.now_ms = 1'000'000;
  for (auto* name : {"a", "b", "c"}) {
    auto& manager = *x.managers.add_managers();
    manager.set_name(name);
    manager.set_role(proto::Manager::VOTER);
    manager.set_connected(true);
  }
  x.managers.mutable_managers(0)->set_role(proto::Manager::LEADER);
  auto& node = *x.nodes.add_nodes();
  node.set_name("w1");
  node.set_state("healthy");
  node.set_worker(true);
  node.add_notes("w1 is healthy.");
  x.shards.add_shards()->set_leader("a");
  return x;
}

std::string first(const cluster_look& x) {
  auto all = attention(x);
  return all.empty() ? "" : all.front().text();
}

} // namespace

CAF_TEST(nothing is said where all is well) {
  CAF_CHECK(attention(healthy()).empty());
}

CAF_TEST(what does not work comes before what may not soon) {
  auto x = healthy();
  x.managers.mutable_managers(2)->set_connected(false);
  auto& service = x.services.emplace_back();
  service.mutable_spec()->set_name("web");
  auto& place = *service.add_places();
  place.set_node("w1");
  place.set_status(proto::SERVICE_FAILED);
  place.set_why("it ended with exit status 1");
  auto all = attention(x);
  CAF_REQUIRE_EQUAL(all.size(), 2u);
  CAF_CHECK_EQUAL(all[0].weight(), proto::Concern::TROUBLE);
  CAF_CHECK_EQUAL(all[0].text(),
                  "service web does not answer: it ended with exit status 1");
  CAF_CHECK_EQUAL(all[1].text(),
                  "1 of 3 managers cannot be reached: c. If one more fails, "
                  "nothing in the cluster can be changed");
}

CAF_TEST(a group that nobody leads is trouble) {
  auto x = healthy();
  x.shards.mutable_shards(0)->clear_leader();
  x.shards.mutable_shards(0)->set_group("shard-0");
  CAF_CHECK_EQUAL(first(x), "shard-0 has no leader: nothing in it can change "
                            "until a majority of the managers has elected one");
}

CAF_TEST(lost data is told once and not as an election) {
  auto x = healthy();
  x.shards.mutable_shards(0)->clear_leader();
  x.shards.add_shards()->set_group("shard-0");
  x.shards.set_lost_data("most data is lost");
  x.nodes.add_notes("No leader of the cluster answers: most data is lost.");
  auto all = attention(x);
  CAF_REQUIRE_EQUAL(all.size(), 1u);
  CAF_CHECK_EQUAL(all[0].weight(), proto::Concern::TROUBLE);
  CAF_CHECK_EQUAL(all[0].text(), "most data is lost");
}

CAF_TEST(a node that is down is said in its own words) {
  auto x = healthy();
  auto& node = *x.nodes.add_nodes();
  node.set_name("w2");
  node.set_state("down");
  node.set_changed_ms(900'000);
  node.add_notes("w2 is down: its process is gone.");
  auto all = attention(x);
  CAF_REQUIRE_EQUAL(all.size(), 1u);
  CAF_CHECK_EQUAL(all[0].text(), "node w2 is down: its process is gone");
  CAF_CHECK_EQUAL(all[0].since_ms(), 900'000);
}

CAF_TEST(a node that crashes again and again is named) {
  auto x = healthy();
  auto add = [&](proto::Event::Kind kind, uint64_t incarnation) {
    auto& event = *x.events.add_events();
    event.set_kind(kind);
    event.set_node("w1");
    event.set_incarnation(incarnation);
    event.set_at_ms(900'000);
  };
  for (auto i = 1u; i <= 4; ++i) {
    add(proto::Event::REGISTERED, i);
    add(proto::Event::LEFT, i);
  }
  CAF_CHECK_EQUAL(first(x), ""); // It was stopped each time.
  for (auto i = 5u; i <= 8; ++i) {
    CAF_CHECK_EQUAL(first(x), "");
    add(proto::Event::REGISTERED, i);
    add(proto::Event::REGISTERED, i); // It was cut off for a moment.
  }
  CAF_CHECK_EQUAL(first(x),
                  "node w1 has crashed 3 times in the last 10 minutes");
  x.now_ms += 600'000;
  CAF_CHECK_EQUAL(first(x), "");
}

CAF_TEST(a node that is suspected is named) {
  auto x = healthy();
  auto& node = *x.nodes.mutable_nodes(0);
  node.set_suspected(true);
  node.add_notes("It is suspected: its last keep-alive came 2s ago.");
  node.add_notes("Its connection is lost; a new one is being opened.");
  CAF_CHECK_EQUAL(first(x),
                  "node w1 is suspected: its last keep-alive came 2s ago");
}

CAF_TEST(a bad regeneration is over when a better one follows) {
  auto x = healthy();
  auto& latest = *x.regenerations.add_regenerations();
  latest.set_node("w1");
  latest.set_ended_ms(900'000);
  latest.set_outcome(proto::REGENERATED);
  auto& bad = *x.regenerations.add_regenerations();
  bad.set_node("w1");
  bad.set_ended_ms(800'000);
  bad.set_outcome(proto::LOST);
  CAF_CHECK_EQUAL(first(x), "");
  latest.set_node("w2");
  CAF_CHECK(first(x).starts_with("the regeneration of node w1 failed"));
}

CAF_TEST(what a node has said is not said again) {
  auto x = healthy();
  x.shards.add_troubles("its disk is full");
  CAF_CHECK_EQUAL(first(x), "its disk is full");
  x.nodes.add_notes("Node a: its disk is full.");
  CAF_CHECK_EQUAL(attention(x).size(), 1u);
}

CAF_TEST(drained workers run nothing) {
  auto x = healthy();
  x.nodes.mutable_nodes(0)->set_drained_ms(1);
  CAF_CHECK(first(x).starts_with("all workers are drained or quarantined"));
}

CAF_TEST(without a worker nothing runs) {
  auto x = healthy();
  x.nodes.mutable_nodes(0)->set_state("left");
  CAF_CHECK_EQUAL(first(x), "there is no worker: no task can run and no service"
                            " can start");
}

CAF_TEST(a task that no node can run is named with its reason) {
  auto x = healthy();
  auto& work = *x.counts.add_items();
  work.set_product("p");
  work.set_kind("exec");
  work.set_waiting(3);
  work.set_running(1);
  work.add_first("1.1.3");
  CAF_CHECK(attention(x).empty());
  x.reasons["1.1.3"] = "no worker has gpu=yes";
  auto all = attention(x);
  CAF_REQUIRE_EQUAL(all.size(), 1u);
  CAF_CHECK_EQUAL(all[0].text(), "task 1.1.3 of p (exec) is waiting, and other "
                                 "tasks may be too: no worker has gpu=yes");
  CAF_CHECK_EQUAL(all[0].hint(), "coppice explain 1.1.3");
}

CAF_TEST(a service that answers may still need attention) {
  auto x = healthy();
  auto& service = x.services.emplace_back();
  service.mutable_spec()->set_name("web");
  service.set_revision(1);
  service.add_places()->set_status(proto::SERVICE_READY);
  service.add_places()->set_status(proto::SERVICE_STARTING); // Its successor.
  CAF_CHECK(attention(x).empty());
  service.mutable_places(0)->set_warning("all its requests time out");
  CAF_CHECK_EQUAL(first(x), "service web/0: all its requests time out");
  service.mutable_places(0)->clear_warning();
  service.mutable_failed()->set_revision(2);
  service.mutable_failed()->set_why("exit code 1");
  CAF_CHECK_EQUAL(first(x), "service web was rolled back to revision 1, "
                            "because revision 2 failed: exit code 1");
  service.set_stopped(true);
  CAF_CHECK_EQUAL(first(x), "service web is stopped");
}

CAF_TEST(a manager is ready only when it votes in every group) {
  auto x = healthy();
  auto& c = *(x.group_managers["files"] = x.managers).mutable_managers(2);
  CAF_CHECK(attention(x).empty());
  c.set_role(proto::Manager::LEARNER);
  CAF_CHECK_EQUAL(first(x),
                  "manager c is not ready: it has no vote in files yet");
}

CAF_TEST(a node without a report is not known to be well) {
  auto x = healthy();
  x.nodes.mutable_nodes(0)->set_is_unreported(true);
  CAF_CHECK(attention(x).at(0).is_unknown() && is_problem(attention(x).at(0)));
}

CAF_TEST(a service that keeps crashing is named while it is up) {
  auto x = healthy();
  auto& service = x.services.emplace_back();
  service.add_places()->set_status(proto::SERVICE_READY);
  for (auto i = 0; i < 3; ++i) {
    CAF_CHECK(attention(x).empty());
    service.add_failed_ms(x.now_ms);
  }
  CAF_CHECK(first(x).find("has crashed at least 3 times") != std::string::npos);
  service.set_revision(2);
  CAF_CHECK(attention(x).empty());
}
