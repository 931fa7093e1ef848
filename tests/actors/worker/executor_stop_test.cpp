// SPDX-FileCopyrightText: 2026 The Coppice contributors
// SPDX-License-Identifier: BSD-3-Clause

// Tests that a checkpoint that a command announces is either stored or reported
// as lost.

#include "tests/actors/executor_fixture.hpp"

using namespace coppice;
using namespace std::chrono_literals;

namespace {

/// Runs one command on a node that has 24 s to shut down.
struct fixture : test::executor_fixture {
  fixture() {
    options.starters["exec"] = options.starters["fake"];
    options.term_grace = 10s;
    options.stop_budget = 24s;
    start();
    assign({make(key(1), "exec")});
    run = runs.at(key(1));
    say(run_started{1});
  }

  /// Sends an event from the fake command to the executor.
  void say(auto what) {
    run->say(std::move(what));
    consume_messages();
  }

  void refuse_saves(ec code) {
    script->save_error.set_code(static_cast<uint32_t>(code));
  }

  void stop_node() {
    self->send_exit(aut, caf::exit_reason::user_shutdown);
    consume_messages();
  }

  std::string last_saved() const {
    return script->saved.empty() ? "" : script->saved.back().chunk().data();
  }

  /// Returns the attempt result that the executor reported. Requires exactly
  /// one.
  proto::FinishCommand::Item reported_result() {
    pass(500ms);
    auto all = script->finishes();
    CAF_REQUIRE(all.size() == 1);
    return all[0];
  }

  test::fake_run_ptr run;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(executor_stop_tests, fixture)

CAF_TEST(a checkpoint outlasts a leader that goes or is busy) {
  for (auto code : {ec::not_leader, ec::deadline_exceeded, ec::overloaded}) {
    refuse_saves(code);
    say(run_checkpoint{to_string(code), {}});
    pass(1s);
    CAF_CHECK(run->saved.empty());
    script->save_error.Clear();
    pass(10s);
    CAF_REQUIRE(run->saved.size() == 1);
    CAF_CHECK(std::exchange(run->saved, {})[0].has_value());
    CAF_CHECK(last_saved() == to_string(code));
  }
}

CAF_TEST(a command that has never saved gets two seconds) {
  stop_node();
  CAF_CHECK(run->wanted_checkpoints == 1);
  pass(1700ms);
  CAF_CHECK(run->stops.empty());
  pass(600ms);
  CAF_CHECK(run->stops.size() == 1);
}

CAF_TEST(one that has saved gets what its grace leaves) {
  say(run_checkpoint{"old", {}});
  stop_node();
  pass(12s);
  CAF_CHECK(run->stops.empty());
  pass(1500ms);
  CAF_REQUIRE(run->stops.size() == 1);
  CAF_CHECK(run->stops[0] == 10s);
}

CAF_TEST(it is stopped as soon as it has named a checkpoint) {
  stop_node();
  say(run_checkpoint{"asked", {}});
  CAF_CHECK(run->stops.size() == 1);
  CAF_CHECK(last_saved() == "asked");
}

CAF_TEST(one that succeeds meanwhile has time for its outputs) {
  say(run_succeeded{});
  say(run_transfers{"storing its checkpoint", true});
  stop_node();
  pass(20s);
  CAF_CHECK(run->stops.empty());
  say(run_ended{succeeded("")});
  CAF_CHECK(reported_result().outcome() == proto::SUCCEEDED);
}

CAF_TEST(a success that overtakes the stop is kept) {
  stop_node();
  say(run_checkpoint{"last", {}});
  CAF_REQUIRE(run->stops.size() == 1);
  say(run_succeeded{});
  pass(20s);
  say(run_ended{succeeded("")});
  CAF_CHECK(reported_result().outcome() == proto::SUCCEEDED);
}

CAF_TEST(so are outputs that overtake the deadline of a drain) {
  say(run_succeeded{});
  script->drain = script->drain_commands = proto::STOP_ATTEMPTS;
  pass(1100ms);
  CAF_REQUIRE(run->stops.size() == 1);
  say(run_ended{succeeded("")});
  CAF_CHECK(reported_result().outcome() == proto::SUCCEEDED);
}

CAF_TEST(the end of a stopped command waits for its last checkpoint) {
  stop_node();
  refuse_saves(ec::overloaded);
  say(run_checkpoint{"asked", {}});
  say(run_checkpoint{"on SIGTERM", {}});
  say(run_ended{succeeded("")});
  pass(20s);
  CAF_CHECK(script->finishes().empty());
  script->save_error.Clear();
  auto end = reported_result();
  CAF_CHECK(end.reason() == proto::NODE_STOPPED
            && end.checkpoint_refused().empty());
  CAF_CHECK(last_saved() == "on SIGTERM");
}

CAF_TEST(so does that of a drained one) {
  script->drain = script->drain_commands = proto::MOVE_ATTEMPTS;
  pass(4s);
  say(run_checkpoint{"asked", {}});
  CAF_REQUIRE(run->stops.size() == 1);
  refuse_saves(ec::overloaded);
  say(run_checkpoint{"on SIGTERM", {}});
  say(run_ended{succeeded("")});
  pass(1min);
  CAF_CHECK(script->finishes().empty());
  script->save_error.Clear();
  CAF_CHECK(reported_result().reason() == proto::NODE_DRAINED);
}

CAF_TEST(a checkpoint for which the time is too short is reported as lost) {
  stop_node();
  pass(3s);
  say(run_transfers{"storing its checkpoint", true});
  pass(19s);
  CAF_CHECK(script->finishes().empty());
  pass(1s);
  auto end = reported_result();
  CAF_CHECK(end.reason() == proto::NODE_STOPPED);
  CAF_CHECK(end.checkpoint_refused().starts_with("its node stopped before"));
  pass(1s);
  CAF_CHECK(!is_alive());
}

CAF_TEST_FIXTURE_SCOPE_END()
