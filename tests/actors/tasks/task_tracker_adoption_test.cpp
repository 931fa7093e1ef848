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

struct fixture : manager_fixture {
  /// Starts the manager, runs a command on the first incarnation of n1, and
  /// then disconnects n1.
  void begin(int64_t timeout_s = 0) {
    start();
    auto first = make_worker();
    first->kinds = {"exec"};
    hello(first);
    proto::TaskSpec spec;
    spec.set_kind("exec");
    spec.mutable_exec()->add_argv("xz");
    spec.mutable_timeouts()->mutable_total()->set_seconds(timeout_s);
    id = submit(spec);
    pull(first, 1);
    running = first->got;
    alive(first, running);
    disconnect(first);
  }

  /// Connects an incarnation of n1 whose hello claims the running attempt.
  worker_ptr adopt(uint64_t incarnation) {
    auto x = make_worker("n1", incarnation);
    hello(x, {running.at(0).ref()});
    return x;
  }

  void send_node_update(const node_entry& row) {
    caf::anon_send(tracker,
                   node_news{std::make_shared<std::vector<node_entry>>(1, row),
                             std::make_shared<state_clock>()});
    consume_messages();
  }

  bool is_first_attempt_running() {
    return task(id).state() == proto::RUNNING && task(id).attempt() == 1;
  }

  node_entry crashed_node{
    {"n1", 1}, node_state::down, down_cause::refused, {}, {}, 0};
  std::string id;
  std::vector<proto::Assignment> running;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(task_tracker_adoption_tests, fixture)

CAF_TEST(a lease follows each incarnation that claims it) {
  begin();
  adopt(2);
  auto third = adopt(3);
  hello(third, {running.at(0).ref()});
  CAF_CHECK(third->welcome.obsolete().empty());
  CAF_CHECK(adopt(2)->welcome.has_error());
  pass_alive(third, {}, 30s);
  CAF_CHECK(is_first_attempt_running());
  report(third, ending(running.at(0), proto::SUCCEEDED));
  // The next incarnation may claim the attempt again, because the launcher may
  // not have learned that the result was committed.
  CAF_CHECK(adopt(4)->welcome.obsolete_size() == 1);
  CAF_CHECK(task(id).state() == proto::SUCCEEDED && fenced("n1") == 0);
}

CAF_TEST(a refused connection does not end a command) {
  begin();
  send_node_update(crashed_node);
  CAF_CHECK(is_first_attempt_running());
}

CAF_TEST(a node that returns after its lease has lost its command) {
  begin();
  send_node_update(crashed_node);
  pass(11s);
  CAF_CHECK(!is_first_attempt_running());
  CAF_CHECK(adopt(2)->welcome.obsolete_size() == 1);
}

CAF_TEST(a planned restart may take longer than a lease and moves no command) {
  begin();
  crashed_node.regeneration = node_regeneration{1, proto::RESTART, 0, 0, 1};
  send_node_update(crashed_node);
  pass(30s);
  auto ack = need(alive(adopt(2), running));
  CAF_CHECK(is_first_attempt_running());
  CAF_CHECK(ack.drain() == proto::MOVE_ATTEMPTS
            && ack.drain_commands() == proto::NO_DRAIN);
}

CAF_TEST(an order to stop reaches the next incarnation) {
  begin(2);
  crashed_node.regeneration = node_regeneration{1, proto::RESTART, 0, 0, 1};
  send_node_update(crashed_node);
  pass(2'300ms);
  auto next = adopt(2);
  CAF_REQUIRE(next->stops.size() == 1);
  CAF_CHECK(next->stops[0].reason() == proto::TOTAL_TIMEOUT);
}

CAF_TEST(the next incarnation learns the version of the last checkpoint) {
  begin();
  proto::SaveCheckpoint save;
  *save.mutable_chunk()->mutable_id() = running.at(0).ref().task();
  save.mutable_chunk()->set_attempt(1);
  save.mutable_chunk()->set_version(17);
  save.mutable_chunk()->set_data("unfinished");
  request<proto::CheckpointOutcome>(tracker, save);
  auto next = adopt(2);
  CAF_REQUIRE(next->welcome.saved_size() == 1);
  CAF_CHECK(next->welcome.saved(0).version() == 17);
}

CAF_TEST_FIXTURE_SCOPE_END()
