// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "actors/health/state_monitor.hpp"

#include "actors/directory/lead_info.hpp"
#include "runtime/health/node_message.hpp"
#include "tests/actors/health_fixture.hpp"

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

/// What the listener and the disk received.
struct told_rows {
  std::vector<std::string> rows;
  std::vector<saved_view> saved;
  std::shared_ptr<const state_clock> time;
};

using rows_ptr = std::shared_ptr<told_rows>;

node_listener::behavior_type fake_listener(node_listener::pointer,
                                           rows_ptr out) {
  return {
    [out](const node_news& x) {
      for (auto& row : *x.rows)
        out->rows.push_back(row.start.node + " " + to_string(row.state));
      out->time = x.time;
    },
  };
}

view_saver::behavior_type fake_saver(view_saver::pointer, rows_ptr out) {
  return {
    [out](const saved_view& x) { out->saved.push_back(x); },
  };
}

/// Answer of a frozen centre to registrations; unset: none.
using last_word = std::optional<proto::RegistrationReply>;

/// An INFORMATION_CENTRE that hangs, but may still answer registrations.
local_information_centre_actor::behavior_type
frozen_centre(local_information_centre_actor::pointer self, last_word said) {
  return {
    [self](const proto::KeepAlive&) -> caf::result<proto::KeepAliveAck> {
      return self->make_response_promise<proto::KeepAliveAck>();
    },
    [](const proto::NodeQuery&) {},
    [](const proto::Leave&) { return proto::LeaveAck{}; },
    [self, said](const proto::Registration&, const state_monitor_actor&)
      -> caf::result<proto::RegistrationReply> {
      if (said)
        return *said;
      return self->make_response_promise<proto::RegistrationReply>();
    },
    [](const proto::Request&) { return proto::Reply{}; },
    [](const proto::Command&) { return proto::Outcome{}; },
  };
}

struct fixture : health_fixture {
  fixture() {
    listener = sys.spawn(fake_listener, out);
    options.start = {"w", 1};
    options.saver.set(sys.spawn(fake_saver, out));
    options.over = [this] { ++overs; };
    options.seed = 1;
  }

  ~fixture() override {
    end(monitor);
    end(frozen);
    self->send_exit(listener, caf::exit_reason::kill);
    self->send_exit(options.saver.get(), caf::exit_reason::kill);
    consume_messages();
  }

  /// Starts the STATE_MONITOR of the node w.
  void start_monitor() {
    spawn_monitor();
    consume_messages();
  }

  void spawn_monitor() {
    monitor = sys.spawn(state_monitor, options);
    self->send(monitor, listener);
    self->send(monitor, node_place{card_of("w"),
                                   caf::actor_cast<manager_finder>(front)});
    listening["w:1"] = net::probe_result::reached;
  }

  /// Makes *x* the leading centre, to which nodes are sent.
  void lead(const local_information_centre_actor& x) {
    self->send(
      front,
      lead_info{cluster_group, {}, {}, x, cluster, cluster_store, 1, true});
    consume_messages();
  }

  static proto::RegistrationReply welcome() {
    proto::RegistrationReply x;
    x.set_limit_ms(1'000);
    return x;
  }

  /// Makes a frozen centre lead.
  void freeze(const last_word& said) {
    frozen = sys.spawn(frozen_centre, said);
    lead(frozen);
    options.limits.limit = 1s;
  }

  /// Makes another centre take over.
  void succeed() {
    end(centre);
    consume_messages();
    centre
      = sys.spawn(information_centre, centre_options, cluster_store, cluster);
    lead(centre);
  }

  /// Returns the names of the nodes that w knows, with their states.
  std::vector<std::string> known() {
    proto::Request x;
    x.mutable_nodes();
    auto reply = need(request<proto::Reply>(monitor, x));
    std::vector<std::string> result;
    for (auto& node : reply.nodes().nodes())
      result.push_back(node.name() + " " + node.state());
    return result;
  }

  using names = std::vector<std::string>;

  state_monitor_options options;
  state_monitor_impl monitor;
  local_information_centre_actor frozen;
  node_listener listener;
  rows_ptr out = std::make_shared<told_rows>();
  int overs = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(state_monitor_tests, fixture)

CAF_TEST(a node knows those that were there and those that come) {
  start();
  enter("a", 1);
  start_monitor();
  CAF_CHECK_EQUAL(state_of("w"), "healthy");
  CAF_CHECK(known() == names({"a healthy", "w healthy"}));
  enter("b", 1);
  CAF_CHECK(known() == names({"a healthy", "b healthy", "w healthy"}));
  CAF_CHECK_EQUAL(out->rows.back(), "b healthy");
  CAF_REQUIRE(!out->saved.empty());
  CAF_CHECK_EQUAL(out->saved.back().rows.back().start.node, "b");
}

CAF_TEST(the first node of a cluster soon saves the age of its list) {
  start();
  start_monitor();
  pass(1s);
  CAF_REQUIRE(!out->saved.empty());
  CAF_CHECK(out->saved.back().confirmed_ms > 0);
}

CAF_TEST(no deadline is over before a manager has told the time) {
  start();
  spawn_monitor();
  while (!out->time)
    CAF_REQUIRE(consume_message());
  auto& time = *out->time;
  CAF_CHECK(time.at(sched.clock().now()) < 0);
  pass(1s);
  auto now = sched.clock().now();
  CAF_CHECK_EQUAL(time.at(now), cluster_store->clock().at(now));
}

CAF_TEST(a node gives signs of life) {
  start();
  enter("a", 1);
  start_monitor();
  pass_alive(3s, {"a"});
  CAF_CHECK_EQUAL(state_of("w"), "healthy");
  CAF_CHECK(!look("w").suspected());
}

CAF_TEST(a node keeps to the limit of the centre from the beginning) {
  start();
  enter("a", 1);
  options.limits.limit = 30s; // A keep-alive every 6 s.
  start_monitor();
  auto before = look("w").changed_ms();
  for (auto i = 0; i < 10; ++i) {
    pass_alive(100ms, {"a"});
    CAF_CHECK(!look("w").suspected());
  }
  CAF_CHECK_EQUAL(state_of("w"), "healthy");
  CAF_CHECK_EQUAL(look("w").changed_ms(), before);
}

CAF_TEST(a node registers again with the next centre) {
  start();
  start_monitor();
  end(centre);
  pass(100ms);
  succeed();
  pass(3s);
  CAF_CHECK_EQUAL(state_of("w"), "healthy");
  CAF_CHECK(!look("w").suspected());
  enter("b", 1);
  CAF_CHECK(known() == names({"b healthy", "w healthy"}));
}

CAF_TEST(a centre that stands still is left before the next one has to judge) {
  start();
  enter("w", 1); // So that the next centre expects to hear from it.
  freeze(welcome());
  start_monitor();
  // The node has just reached the frozen centre.
  pass(200ms);
  succeed();
  pass(900ms);
  CAF_CHECK_EQUAL(state_of("w"), "healthy");
  CAF_CHECK(!look("w").suspected());
}

CAF_TEST(a manager that does not register a node has half a limit for it) {
  start();
  freeze({});
  start_monitor();
  lead(centre);
  pass(600ms);
  CAF_CHECK_EQUAL(state_of("w"), "healthy");
}

CAF_TEST(a centre that does not know whether it registers refuses nobody) {
  start();
  proto::RegistrationReply unsure;
  set_error(*unsure.mutable_error(), {ec::deadline_exceeded, "who knows"});
  freeze(unsure);
  start_monitor();
  lead(centre);
  pass(200ms);
  CAF_CHECK_EQUAL(state_of("w"), "healthy");
}

CAF_TEST(a node that was taken for dead says that it lives) {
  start();
  enter("a", 1);
  start_monitor();
  proto::Command command;
  command.mutable_node()->set_node("w");
  command.mutable_node()->set_incarnation(1);
  command.mutable_node()->set_down(1);
  // The centre of another manager has recorded that meanwhile.
  need(request<proto::Outcome>(cluster, command));
  succeed();
  CAF_CHECK_EQUAL(state_of("w"), "down");
  pass_alive(3s, {"a"});
  CAF_CHECK_EQUAL(state_of("w"), "healthy");
}

CAF_TEST(a start that is over ends its node) {
  start();
  start_monitor();
  CAF_CHECK(!enter("w", 2)->said.has_error());
  pass(1s);
  CAF_CHECK_EQUAL(overs, 1);
}

CAF_TEST(a node that ends leaves first) {
  start();
  enter("a", 1);
  start_monitor();
  self->send_exit(monitor, caf::exit_reason::user_shutdown);
  consume_messages();
  monitor = nullptr;
  CAF_CHECK_EQUAL(state_of("w"), "left");
}

CAF_TEST(a node that ends while it registers leaves as well) {
  start();
  enter("a", 1);
  for (uint64_t steps = 0; steps < 40; ++steps) {
    options.start.incarnation = steps + 1;
    spawn_monitor();
    for (uint64_t i = 0; i < steps && sched.has_job(); ++i)
      sched.run_once();
    self->send_exit(monitor, caf::exit_reason::user_shutdown);
    consume_messages();
    monitor = nullptr;
    CAF_CHECK_NOT_EQUAL(state_of("w"), "healthy");
  }
  CAF_CHECK_EQUAL(state_of("w"), "left");
}

CAF_TEST(a node ends although the manager that registers it hangs) {
  start();
  freeze({});
  start_monitor();
  self->send_exit(monitor, caf::exit_reason::user_shutdown);
  pass(options.leave_timeout);
  proto::Request x;
  x.mutable_nodes();
  CAF_CHECK(request<proto::Reply>(monitor, x)->failed);
}

CAF_TEST(what was saved is known before anybody answers) {
  node_entry row;
  row.start = {"a", 1};
  row.changed = {1, 1};
  options.saved = {options.cluster, {row}, {1, 1}, wall_clock_ms() - 90'000};
  monitor = sys.spawn(state_monitor, options);
  consume_messages();
  CAF_CHECK(known() == names({"a healthy"}));
  proto::Request x;
  x.mutable_nodes();
  auto reply = need(request<proto::Reply>(monitor, x));
  CAF_REQUIRE_EQUAL(reply.nodes().notes_size(), 1);
  auto note = reply.nodes().notes(0);
  CAF_CHECK(note.find("1m30s") != std::string::npos);
}

CAF_TEST(the view of another cluster is not believed) {
  node_entry row;
  row.start = {"a", 1};
  row.changed = {1, 1};
  options.saved = {"bank", {row}, {1, 1}, wall_clock_ms()};
  monitor = sys.spawn(state_monitor, options);
  consume_messages();
  CAF_CHECK(known().empty());
}

CAF_TEST(changes that make no sense change nothing) {
  start();
  enter("a", 1);
  start_monitor();
  auto before = known();
  proto::NodeChangesPart x;
  x.set_cluster(options.cluster);
  x.set_count(1);
  x.set_whole(true);
  x.mutable_version()->set_edition(9);
  auto& row = *x.add_rows();
  row.set_node("evil");
  row.set_state(77);
  row.mutable_changed()->set_edition(9);
  self->send(monitor, x);
  x.set_cluster("bank");
  x.clear_rows();
  self->send(monitor, x);
  x.set_cluster(options.cluster);
  x.set_count(0xffffffff);
  self->send(monitor, x);
  consume_messages();
  CAF_CHECK(known() == before);
}

CAF_TEST_FIXTURE_SCOPE_END()
