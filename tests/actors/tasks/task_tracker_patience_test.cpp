// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

#include "proto/node_list.pb.h"
#include "tests/actors/manager_fixture.hpp"

#include <memory>
#include <string>
#include <vector>

using namespace coppice;
using namespace coppice::test;
using namespace std::chrono_literals;

namespace {

/// Runs commands on n1, with a lease of 1 s and a `lease.patience` of 20 s.
struct fixture : manager_fixture {
  fixture() {
    tracker_options.patience = 20s;
    spec.set_kind("exec");
    spec.mutable_exec()->add_argv("xz");
    spec.mutable_retry()->mutable_backoff()->set_seconds(2);
  }

  /// Connects a worker that asks for *free* commands.
  worker_ptr join(const std::string& node, uint32_t free) {
    auto x = make_worker(node);
    x->kinds = {"exec"};
    hello(x);
    pull(x, free);
    return x;
  }

  /// Starts commands on n1. The node renews their leases for *time*, and then
  /// stops reporting.
  void work_for(std::chrono::milliseconds time, uint32_t commands = 1) {
    start();
    first = join("n1", commands);
    for (auto n = commands; n > 0; --n)
      ids.push_back(submit(spec));
    demand(first->got.size() == commands, "not all were assigned");
    pass_alive(first, first->got, time);
  }

  void reconnect_first() {
    std::vector<proto::AttemptRef> holds;
    for (auto& x : first->got)
      holds.push_back(x.ref());
    hello(first, holds);
  }

  void send_node_update(node_state state, down_cause cause) {
    std::vector<node_entry> rows{
      {{"n1", 1}, state, cause, {}, {}, 0},
      {{"m1", 1}, node_state::healthy, down_cause::none, {}, {}, 0}};
    caf::anon_send(tracker,
                   node_news{std::make_shared<std::vector<node_entry>>(rows),
                             std::make_shared<state_clock>()});
    consume_messages();
  }

  /// Returns how many commands are still in their first attempt.
  int first_attempts_running() {
    auto n = 0;
    for (auto& id : ids)
      n += task(id).state() == proto::RUNNING && task(id).attempt() == 1;
    return n;
  }

  std::string last_explain_line() {
    proto::Request x;
    x.mutable_explain()->set_id(ids.at(0));
    return *ask(x).explain().lines().rbegin();
  }

  proto::TaskSpec spec;
  worker_ptr first;
  std::vector<std::string> ids;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(task_tracker_patience_tests, fixture)

CAF_TEST(a command that nobody else can run is waited for and its end counts) {
  work_for(1s);
  pass(15'500ms);
  auto line = last_explain_line();
  CAF_CHECK_EQUAL(
    line,
    "node n1 has been silent for 16s; unless it returns, the attempt is "
    "declared lost in 5s, or as soon as another worker has capacity for it");
  reconnect_first();
  CAF_CHECK(first->welcome.obsolete().empty());
  report(first, ending(first->got.at(0), proto::SUCCEEDED));
  CAF_CHECK(task(ids[0]).state() == proto::SUCCEEDED
            && task(ids[0]).attempt() == 1);
}

CAF_TEST(the wait has an end) {
  work_for(1s);
  pass(19s);
  CAF_CHECK(first_attempts_running() == 1);
  pass(1500ms);
  CAF_CHECK(first_attempts_running() == 0);
}

CAF_TEST(with room elsewhere it lasts a tenth of the work) {
  work_for(50s);
  join("n2", 1);
  pass(4700ms);
  CAF_CHECK(first_attempts_running() == 1);
  pass(600ms);
  CAF_CHECK(first_attempts_running() == 0);
  auto why = task(ids[0]).attempts(0).error().message();
  CAF_CHECK_EQUAL(why,
                  "node 'n1' was silent for 5s (lease.patience, --no-answer)");
}

CAF_TEST(work before a checkpoint is not at stake) {
  work_for(50s);
  proto::SaveCheckpoint x;
  auto& chunk = *x.mutable_chunk();
  *chunk.mutable_id() = first->got.at(0).ref().task();
  chunk.set_attempt(1);
  chunk.set_version(1);
  chunk.set_data("x");
  chunk.set_last(true);
  chunk.set_size(1);
  CAF_REQUIRE(!need(request<proto::CheckpointOutcome>(tracker, x)).has_error());
  join("n2", 1);
  pass(1500ms);
  CAF_CHECK(first_attempts_running() == 0);
}

CAF_TEST(only as many are given up as there is room for) {
  work_for(1s, 3);
  // Free slots on n1 itself do not count as capacity elsewhere.
  pull(first, 4);
  pass(3s);
  CAF_CHECK(first_attempts_running() == 3);
  pull(first, 0);
  auto second = join("n2", 1);
  pass_alive(second, {}, 1s);
  CAF_CHECK(first_attempts_running() == 2);
  for (auto i = 0; i < 8; ++i)
    pass_alive(second, second->got, 1s);
  CAF_CHECK(first_attempts_running() == 2);
  CAF_CHECK(second->got.size() == 1);
}

CAF_TEST(room is no reason to give up the last try) {
  spec.mutable_retry()->set_attempts(1);
  work_for(1s);
  join("n2", 1);
  pass(19s);
  CAF_CHECK(first_attempts_running() == 1);
}

CAF_TEST(an explicit no_answer decides alone) {
  spec.mutable_timeouts()->mutable_no_answer()->set_seconds(3);
  work_for(1s);
  pass(2500ms);
  CAF_CHECK(first_attempts_running() == 1);
  pass(1s);
  CAF_CHECK(first_attempts_running() == 0);
}

CAF_TEST(a run that belongs to a resource is not waited for) {
  spec.mutable_exec()->set_ends_with_node(true);
  work_for(1s);
  pass(1500ms);
  CAF_CHECK(first_attempts_running() == 0);
}

CAF_TEST(a cancel ends the wait) {
  work_for(1s);
  pass(5s);
  cancel(ids[0]);
  pass(1500ms);
  CAF_CHECK(task(ids[0]).state() == proto::CANCELLED);
}

CAF_TEST(to forget the node ends the wait) {
  work_for(1s);
  send_node_update(node_state::down, down_cause::silent);
  pass(5s);
  CAF_CHECK(first_attempts_running() == 1);
  send_node_update(node_state::forgotten, down_cause::none);
  pass(300ms);
  CAF_CHECK(first_attempts_running() == 0);
}

CAF_TEST(a crashed node is waited for by its work alone) {
  work_for(30s);
  send_node_update(node_state::down, down_cause::refused);
  pass(2700ms);
  CAF_CHECK(first_attempts_running() == 1);
  pass(600ms);
  CAF_CHECK(first_attempts_running() == 0);
}

CAF_TEST(the stall clock stands still) {
  spec.mutable_timeouts()->mutable_stall()->set_seconds(3);
  work_for(1s);
  pass(10s);
  reconnect_first();
  pass_alive(first, first->got, 1600ms);
  CAF_CHECK(first->stops.empty());
  pass_alive(first, first->got, 1s);
  CAF_REQUIRE(!first->stops.empty());
  CAF_CHECK(first->stops[0].reason() == proto::STALLED);
}

CAF_TEST(the total clock runs on) {
  spec.mutable_timeouts()->mutable_total()->set_seconds(5);
  work_for(1s);
  pass(6s);
  CAF_CHECK(task(ids[0]).state() == proto::TIMED_OUT);
}

CAF_TEST(a hello that was overtaken ends nothing) {
  work_for(1s);
  reconnect_first();
  // A delayed hello from an earlier connection, sent before the command
  // started.
  first->connection -= 2;
  hello(first);
  CAF_CHECK(first->welcome.has_error());
  CAF_CHECK(first_attempts_running() == 1);
}

CAF_TEST(a restarted executor counts its connections anew) {
  work_for(1s);
  reconnect_first();
  CAF_CHECK(!join("n1", 1)->welcome.has_error());
  reconnect_first();
  CAF_CHECK(first->welcome.has_error());
}

CAF_TEST(a command that a hello has listed is not taken for never started) {
  start();
  first = join("n1", 1);
  auto id = submit(spec);
  pass(700ms);
  reconnect_first();
  pass(3s);
  CAF_CHECK(task(id).state() == proto::LEASED && task(id).attempt() == 1);
}

CAF_TEST_FIXTURE_SCOPE_END()

CAF_TEST(an offer is accepted although its task is being leased to that node) {
  for (auto head_start = 0; head_start < 12; ++head_start) {
    fixture x;
    x.tracker_options.patience = 0s;
    x.work_for(1s);
    x.pass(5s);
    CAF_REQUIRE(x.task(x.ids[0]).state() == proto::WAITING);
    auto lost = x.first->got.at(0).ref();
    auto& offer = x.first->offers.emplace_back();
    *offer.mutable_id() = lost.task();
    offer.set_attempt(lost.attempt());
    offer.set_has_command(true);
    x.send_hello(x.first, {lost});
    for (auto n = head_start; n > 0; --n)
      x.sched.try_run_once();
    --x.first->connection; // The pull is from the previous connection.
    x.first->seen = 1;
    x.pull(x.first, 1);
    CAF_CHECK_EQUAL(x.first->welcome.accepted_size(), 1);
    CAF_CHECK_EQUAL(x.first->welcome.obsolete_size(), 0);
  }
}
