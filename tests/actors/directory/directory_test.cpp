// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/directory/directory.hpp"

#include "runtime/release.hpp"
#include "tests/actors/manager_fixture.hpp"

using namespace coppice;
using namespace coppice::test;

namespace {

uint32_t number(ec x) {
  return static_cast<uint32_t>(x);
}

struct fixture : manager_fixture {
  /// Starts the DIRECTORY of a node that is not a manager.
  void start_worker_node() {
    front = sys.spawn(directory, directory_options{"w1", "m1:7401", false,
                                                   [this] { ++stops; }});
  }

  /// Starts the DIRECTORY of a manager that has not joined the cluster yet.
  void start_blank_manager() {
    front
      = sys.spawn(directory, directory_options{"m3", "m1:7401", true, [] {}});
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(directory_tests, fixture)

CAF_TEST(a worker is welcomed with the actors to speak to) {
  start();
  auto worker = make_worker();
  hello(worker);
  CAF_CHECK(!worker->welcome.has_error());
  CAF_CHECK_EQUAL(worker->welcome.lease_ms(), 1'000);
}

CAF_TEST(a worker of another protocol is refused) {
  start();
  auto worker = make_worker();
  proto::Hello out;
  out.set_node("n1");
  out.set_incarnation(1);
  out.set_protocol(protocol_version + 1);
  auto refused = std::make_shared<std::string>();
  auto say_it = [=, to = front](caf::event_based_actor* client, int) {
    client->request(to, caf::infinite, out, worker->handle)
      .then([=](proto::Welcome& x, job_scheduler_actor& jobs,
                task_tracker_actor& tasks) {
        if (!jobs && !tasks)
          *refused = x.error().message();
      });
  };
  sys.spawn(say_it, 0);
  consume_messages();
  auto theirs = "protocol " + std::to_string(protocol_version + 1);
  CAF_CHECK(refused->find(theirs) != std::string::npos);
}

CAF_TEST(only a worker that knows the oldest served format is welcomed) {
  start();
  auto worker = make_worker("w1");
  for (auto known : {0u, oldest_served_format - 1}) {
    worker->format = known;
    hello(worker);
    CAF_CHECK_EQUAL(worker->welcome.error().message(),
                    unsupported_node("w1").message);
  }
  worker->format = oldest_served_format;
  hello(worker);
  CAF_CHECK(!worker->welcome.has_error());
}

CAF_TEST(a worker that nobody can register is told that it is not known) {
  start();
  self->send_exit(tracker, caf::exit_reason::kill);
  consume_messages();
  auto worker = make_worker();
  hello(worker);
  CAF_CHECK_EQUAL(worker->welcome.error().code(),
                  number(ec::deadline_exceeded));
}

CAF_TEST(a read that is lost with who leads is to be asked again) {
  start();
  auto id = submit();
  proto::Request get;
  get.mutable_get()->add_ids(id);
  proto::Request explain;
  explain.mutable_explain()->set_id(id);
  proto::Request nodes;
  nodes.mutable_nodes();
  proto::Request log;
  log.mutable_log()->set_id(id);
  auto check_reads = [&] {
    for (auto* x : {&get, &log})
      CAF_CHECK_EQUAL(ask(*x).error().code(), number(ec::not_leader));
    // The list of nodes does not belong to the shard.
    auto said = ask(nodes);
    CAF_CHECK(!said.has_error());
    CAF_CHECK_EQUAL(said.nodes().notes_size(), 1);
  };
  self->send_exit(tracker, caf::exit_reason::kill);
  consume_messages();
  check_reads();
  CAF_CHECK(!ask(explain).has_error()); // It needs only the scheduler.
  // Nobody knows whether a change happened.
  CAF_CHECK_EQUAL(cancel(id).error().code(), number(ec::deadline_exceeded));
  self->send_exit(replicator, caf::exit_reason::kill);
  consume_messages();
  check_reads();
  CAF_CHECK_EQUAL(ask(explain).error().code(), number(ec::not_leader));
}

CAF_TEST(so it is with the cluster group) {
  start();
  self->send_exit(cluster, caf::exit_reason::kill);
  consume_messages();
  proto::Request products;
  products.mutable_products();
  proto::Request managers;
  managers.mutable_managers();
  proto::Request backup;
  backup.mutable_backup()->set_group(cluster_group);
  // The INFORMATION_CENTRE is alive, but nothing proves that it still leads.
  proto::Request nodes;
  nodes.mutable_nodes();
  for (auto* x : {&products, &managers, &backup, &nodes})
    CAF_CHECK_EQUAL(ask(*x).error().code(), number(ec::not_leader));
  proto::Request bind;
  bind.mutable_bind()->set_product("bank");
  proto::Request remove;
  remove.mutable_manager()->set_remove("m2");
  for (auto* x : {&bind, &remove})
    CAF_CHECK_EQUAL(ask(*x).error().code(), number(ec::deadline_exceeded));
}

CAF_TEST(a shard whose replica has not started is listed without a leader) {
  start_blank_manager();
  self->send(front, lead_info{cluster_group, {}, {}, {}, {}, nullptr, 1, true});
  proto::Request request;
  request.mutable_shards();
  auto groups = ask(request).shards().shards();
  CAF_REQUIRE_EQUAL(groups.size(), 2);
  CAF_CHECK_EQUAL(groups[0].leader(), "m3");
  CAF_CHECK_EQUAL(groups[1].group(), shard_group(0));
  CAF_CHECK_EQUAL(groups[1].leader(), "");
}

CAF_TEST(a node that is no manager says who is) {
  start_worker_node();
  auto reply = ask(submission(noop()));
  CAF_CHECK_EQUAL(reply.error().code(), number(ec::not_leader));
  CAF_CHECK(reply.error().message().find("m1:7401") != std::string::npos);
  auto worker = make_worker();
  hello(worker);
  CAF_CHECK_EQUAL(worker->welcome.error().code(), number(ec::not_leader));
}

CAF_TEST(
  a manager that knows no shards yet does not say that one is not there) {
  start_blank_manager();
  proto::Request x;
  x.mutable_managers()->set_of_group("shard-0");
  auto reply = ask(x);
  CAF_CHECK_EQUAL(reply.error().code(), number(ec::not_leader));
}

CAF_TEST(any node can be stopped) {
  start_worker_node();
  proto::Request x;
  x.mutable_stop();
  auto reply = ask(x);
  CAF_CHECK_EQUAL(reply.stop().node(), std::string{"w1"});
  // Only after the answer has been sent.
  CAF_CHECK_EQUAL(stops, 0);
  sched.advance_time(std::chrono::seconds{1});
  consume_messages();
  CAF_CHECK_EQUAL(stops, 1);
}

CAF_TEST(a node is stopped by its own name without a leader) {
  start_worker_node();
  proto::Request x;
  x.mutable_stop_node()->set_node("w2");
  CAF_CHECK_EQUAL(ask(x).error().code(), number(ec::not_leader));
  x.mutable_stop_node()->set_node("w1");
  x.set_from_fleet("spot");
  CAF_CHECK_EQUAL(ask(x).error().code(), number(ec::invalid_argument));
  x.clear_from_fleet();
  auto reply = ask(x);
  CAF_CHECK_EQUAL(reply.stop().node(), std::string{"w1"});
  CAF_CHECK(!reply.stop().is_forwarded());
  sched.advance_time(std::chrono::seconds{1});
  consume_messages();
  CAF_CHECK_EQUAL(stops, 1);
}

CAF_TEST_FIXTURE_SCOPE_END()
